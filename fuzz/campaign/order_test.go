package campaign

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
)

// Even a lesser fault of the target alone is listed before a crash that Redis has too.
func TestOwnFaultsComeFirst(t *testing.T) {
	groups := []*triage.Group{
		{Kind: triage.TargetCrash, Cause: "target-crash x", Note: "inherited", Inherited: "own-master", Confirmed: 1, Times: 1},
		{Kind: triage.Invariant, Cause: "invariant y", Note: "own", Confirmed: 1, Times: 1},
	}
	slices.SortFunc(groups, bySeverity)
	if groups[0].Note != "own" {
		t.Errorf("listed first: %s", groups[0].Note)
	}
}
