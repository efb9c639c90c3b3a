package swarm

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// The page keeps the rate when a later night writes it again.
func TestPageHasTheRateInRealTime(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for want, alsoInRealTime := range map[string]bool{"3 of 3 runs": true, "0 of 3 runs": false} {
		dir := t.TempDir()
		for seed := range uint64(2) {
			e := engineOf(nil, func(tr *trace.Trace) *record.Violation {
				if (tr.Virtual || alsoInRealTime) && slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("STRLEN") }) {
					return differs
				}
				return nil
			}, false)
			e.menu.Clocks = draw.OnlyVirtual
			if bugs := nightOf(t, dir, seed, e, nil).Bugs.Bugs; len(bugs) != 1 || bugs[0].RealTime != want {
				t.Fatalf("night %d: want one bug with %q, got %+v", seed, want, bugs)
			}
		}
	}
}

func TestOneHitConfirmsALongTraceInVirtualTime(t *testing.T) {
	t.Parallel()
	for want, input := range map[int]*trace.Trace{
		1: inVirtualTime(padded("LPOS k a")), confirm.UsualRound: padded("LPOS k a"),
	} {
		e := engineOf(nil, failsOn(differs, "LPOS"), false)
		tri := triageOf(e)
		tri.StopReducing()
		g, err := tri.Add(t.Context(), triage.Candidate{Failure: e.failureOf(sighting{resultWith(input, true, differs), differs})})
		if err != nil || g.Outcome() != outcome.Different || g.Times != want {
			t.Errorf("want %d reruns, got %+v, %v", want, g, err)
		}
	}
}
