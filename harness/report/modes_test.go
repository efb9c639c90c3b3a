package report

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A case that fails in one mode is reported with that mode, or its replay line would reproduce nothing.
func TestFindingNamesTheFailingMode(t *testing.T) {
	const cause = "divergence GET: -MOVED, not bulk"
	failed := evidence.CaseEntry{Case: "a/b", Mode: "hardened", Verdict: verdict.Fail, ReplayCmd: "replay --mode hardened", Causes: []string{cause}}
	passed := evidence.CaseEntry{Case: "a/b", Mode: "strict", Verdict: verdict.Pass, ReplayCmd: "replay --mode strict"}
	for _, cases := range [][]evidence.CaseEntry{{failed, passed}, {passed, failed}} {
		got := findings(upgraded(&evidence.Summary{
			Cases:  cases,
			Causes: []evidence.CauseEntry{{Cause: cause, Kind: "divergence", Count: 1, Case: failed.Case, ReplayCmd: failed.ReplayCmd}},
		}))

		if len(got) != 1 || got[0].first.Mode != "hardened" {
			t.Errorf("findings %+v", got)
		}
	}
}
