package caserun

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Mutants behind a set-up that fails on the reference are counted. One that only the target fails is a finding instead.
func TestMutantsWithoutASetUpAreCounted(t *testing.T) {
	for why, want := range map[outcome.Outcome]int{outcome.ReferenceStops: 2, outcome.ReferenceLacks: 2, outcome.TargetLacks: 0} {
		res := &verdict.Result{Unreached: why, Steps: []verdict.Step{{Line: 1, Verdict: verdict.Skip}}}
		if s := measure(&joined{mutants: make([]*scenario.Case, 2)}, res); s.Ruled[why] != want || s.Commands != 0 {
			t.Errorf("%s: %+v, want %d", why, s, want)
		}
	}
}
