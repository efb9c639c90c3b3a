package gate

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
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
	sum.Upgrade() // as the reader of a stored summary does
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

// A run against the recording skips the mixed clusters, in one of which the bundled node has an accepted difference.
func TestSkippedCaseLeavesTheEntryOfTheNodeAlone(t *testing.T) {
	for v, wantStale := range map[verdict.Verdict]bool{verdict.Skip: false, verdict.Pass: true} {
		g, err := New(Options{})
		if err != nil {
			t.Fatal(err)
		}
		g.Baseline.Bind(oracle.Identity{Product: "slotnode", Version: "8.6.3"}, verdict.Strict)
		s := Suite{Gate: g, Sides: &Sides{Target: faketest.New(nil)}}
		sum := &evidence.Summary{Cases: []evidence.CaseEntry{{Case: "repl/streams_reach_a_replica@oracle=b", Mode: verdict.Strict, Verdict: v}}}
		for _, other := range []string{ // the node has an entry in these too
			"hardened/slots_are_handed_over_at_a_lower_epoch", "failover/election_votes_before_the_request",
		} {
			sum.Cases = append(sum.Cases, evidence.CaseEntry{Case: other, Mode: verdict.Strict, Verdict: verdict.Skip})
		}
		if err := s.Summarize(sum, Outcome{}, true); (err != nil) != wantStale {
			t.Errorf("%s: got %v, want a stale entry: %t", v, err, wantStale)
		}
	}
}
