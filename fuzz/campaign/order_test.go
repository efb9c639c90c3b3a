package campaign

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Even a lesser fault of the target alone is confirmed and listed before a crash that Redis has too.
func TestOwnFaultsComeFirst(t *testing.T) {
	inherited := &scenario.Case{}
	inherited.Header.RedisBug.Name = "own-master"
	q := newQueue()
	q.put(triage.Candidate{Case: inherited, Kind: triage.TargetCrash, Note: "inherited"})
	q.put(triage.Candidate{Kind: triage.Invariant, Note: "own"})
	q.close()
	var order []string
	q.work(func(c triage.Candidate, _ int) { order = append(order, c.Note) })
	groups := []*triage.Group{
		{Kind: triage.TargetCrash, Cause: "target-crash x", Note: "inherited", Inherited: "own-master", Confirmed: 1, Times: 1},
		{Kind: triage.Invariant, Cause: "invariant y", Note: "own", Confirmed: 1, Times: 1},
	}
	slices.SortFunc(groups, bySeverity)
	if order[0] != "own" || groups[0].Note != "own" {
		t.Errorf("confirmed: %v; listed first: %s", order, groups[0].Note)
	}
}
