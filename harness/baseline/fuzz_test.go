package baseline_test

import (
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

// The first entries that a campaign writes must not turn off the checks that have found them.
func TestFindingsKeepTheFormatOfAnEmptyFile(t *testing.T) {
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), "")
	load := func(update bool) *baseline.Baseline {
		b, err := baseline.Load([]string{file}, update)
		if err != nil {
			t.Fatal(err)
		}
		b.OnlyNew()
		return b
	}
	b := load(true)
	b.AddChange([]string{"divergence *: -ERR new, not -ERR old"}, "reworded")
	if _, err := b.WriteFindings(); err != nil {
		t.Fatal(err)
	}
	if got := load(false).Format(); got != b.Format() {
		t.Errorf("the campaign had format %d, and has written %d", b.Format(), got)
	}
}
