//go:build slow

package bundled

import (
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

func TestCachedDigestFollowsTheFile(t *testing.T) {
	exe := filepath.Join(t.TempDir(), "program")
	for _, cache := range []string{t.TempDir(), exe, ""} { // only the first can be written
		t.Setenv("HOME", cache)
		t.Setenv("XDG_CACHE_HOME", cache)
		for _, build := range []string{"one", "two"} {
			if err := fileutil.Replace(exe, []byte(build)); err != nil {
				t.Fatal(err)
			}
			want, err := fileutil.Digest(exe)
			if err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if got, err := cachedDigest(exe); got != want || err != nil {
					t.Errorf("build %s, cache %q: got %s, %v; want %s", build, cache, got, err, want)
				}
			}
		}
	}
}
