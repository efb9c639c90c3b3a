package evidence

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestNextIsWhatStopsMostCases(t *testing.T) {
	const blocker, severe = "invariant CLUSTER NODES shows the bus port N", "divergence MGET: array, not -CROSSSLOT"
	showing := func(d verdict.Cause, unreached int) CaseEntry {
		return CaseEntry{
			Profile: profile.Routing, Verdict: verdict.Fail, Causes: []string{d.Key}, Differences: []verdict.Cause{d},
			Outcomes: outcome.Counts{Steps: outcome.Tally{outcome.AfterFailure: unreached}},
		}
	}
	for intended, want := range map[bool]string{false: blocker, true: severe} {
		last := showing(verdict.Cause{Key: severe}, 0)
		if got := scores([]CaseEntry{last, last, showing(verdict.Cause{Key: blocker, Intended: intended}, 9)})[0].Next; got != want {
			t.Errorf("intended: %t: got %q, want %q", intended, got, want)
		}
	}
}

func TestACauseIsNewIfAnyOfItsStepsIs(t *testing.T) {
	var all causes
	all.add(&verdict.Result{Verdict: verdict.Fail, Causes: []verdict.Cause{{Key: "k", Line: 1, Known: "accepted"}, {Key: "k", Line: 2}}}, "")
	if len(all) != 1 || all[0].Rank() != New || all[0].Line != 2 {
		t.Errorf("got %+v", all)
	}
}
