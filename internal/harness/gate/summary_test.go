package gate

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/oracle"
)

// Only all shards together can tell that an entry of a baseline is stale.
func TestMergeNamesStaleEntries(t *testing.T) {
	const entries = "ok | divergence GET: :1, not $-1 | ours counts\nok | divergence SET: :1, not +OK | fixed\n"
	file := setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), entries)
	all, _, err := catalog.Select([]string{"redirect/*"}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	sum := &evidence.Summary{Target: &oracle.Identity{Product: "ours", Version: "1.0"}}
	for _, c := range all {
		sum.Cases = append(sum.Cases, evidence.CaseEntry{Case: c.Name()})
	}
	sum.Cases[7].Causes = []string{"divergence GET: :1, not $-1"}
	for _, tc := range []struct {
		cases []evidence.CaseEntry
		want  string
	}{
		{sum.Cases, "baseline.txt:2: divergence SET: :1, not +OK: unused in this run"},
		{sum.Cases[1:], ""},
	} {
		g, err := New(Options{Baselines: []string{file}})
		if err != nil {
			t.Fatal(err)
		}
		part := *sum
		part.Cases = tc.cases
		notes, err := g.CheckMerged(&part, all)
		notes = slices.DeleteFunc(notes, func(note string) bool { return strings.Contains(note, "2 wide entries") })
		if got := strings.Join(notes, "\n"); err != nil || !strings.Contains(got, tc.want) ||
			tc.want == "" && got != "" || strings.Contains(got, "GET") {
			t.Errorf("%d cases: %q, %v; want %q", len(tc.cases), notes, err, tc.want)
		}
	}
}
