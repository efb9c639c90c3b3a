package bugs

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestMergeKeepsWhereABugWasFirstSeen(t *testing.T) {
	const firstSeen = "first seen: 2026-03-11, redis 8.6.3\n"
	for _, fields := range [][2]string{{firstSeen, ""}, {"", firstSeen}} {
		dirs := [2]string{t.TempDir(), t.TempDir()}
		for i, dir := range dirs {
			setuptest.Write(t, filepath.Join(dir, "rare", "bug.txt"), "bug 2\nstatus: open\n"+fields[i])
		}
		_, err := Merge(dirs[0], dirs[1])
		if record := setuptest.Read(t, filepath.Join(dirs[0], "rare", "bug.txt")); err != nil || !strings.Contains(string(record), firstSeen) {
			t.Errorf("%v\n%s", err, record)
		}
	}
}
