package evidence

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// The evidence of a mixed cluster says which server each node ran.
func TestEvidenceOfAMix(t *testing.T) {
	r := must(Create(options(t)))
	res := result(verdict.Fail, "mixed/meet@oracle=a,c")
	side := res.Sides[verdict.Target]
	side.Makes = map[string]string{"a": "redis 8.6.3", "b": "slotnode 8.6.3"}
	side.NodeLogs = map[string]string{"a.redis-8.6.3": "log of a", "b": "log of b"}
	entry := must(r.Add(res))
	dir, s := finish(t, r, nil)
	checkRun(t, dir)
	if got := s.Cases[0].Makes; got["a"] != "redis 8.6.3" || got["b"] != "slotnode 8.6.3" {
		t.Errorf("makes are %v", got)
	}
	folder := filepath.Join(dir, "cases", "mixed", "meet@oracle=a,c", "strict")
	if got := string(read(t, folder, "target-a.redis-8.6.3.log")); got != "log of a" {
		t.Errorf("the log of a is %q", got)
	}
	diff := string(read(t, folder, "diff.txt"))
	if !strings.Contains(diff, "cases/mixed/meet.case:15") || !strings.Contains(diff, "replay mixed/meet@oracle=a,c --mode") {
		t.Errorf("the diff names neither the file nor the mix:\n%s", diff)
	}
	if !strings.Contains(entry.ReplayCmd, "mixed/meet@oracle=a,c") {
		t.Errorf("replay: %s", entry.ReplayCmd)
	}
}
