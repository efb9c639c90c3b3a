package campaign

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Even a lesser fault of the target alone is listed before a crash that Redis has too.
func TestOwnFaultsComeFirst(t *testing.T) {
	groups := []*triage.Finding{
		{Kind: causekey.TargetCrash, Cause: "target-crash x", Note: "inherited", Inherited: "own-master", Confirmed: 1, Times: 1},
		{Kind: cause.Invariant, Cause: "invariant y", Note: "own", Confirmed: 1, Times: 1},
	}
	slices.SortFunc(groups, bySeverity)
	if groups[0].Note != "own" {
		t.Errorf("listed first: %s", groups[0].Note)
	}
}
