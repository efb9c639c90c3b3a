//go:build linux && slow

package virtual

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

func TestWhoIsBlamedForTheProbe(t *testing.T) {
	const always, crash = 1000, failure.Signature("crash here")
	d := toy(t, "-rdynamic")
	type fault struct {
		signature  failure.Signature
		runs       int32
		inRealTime bool
	}
	for name, row := range map[string]struct {
		target, reference        fault
		twoBuilds                bool
		takesTurns, blamed, kept bool
	}{
		"healthy builds":            {twoBuilds: true, takesTurns: true},
		"a stall of one build":      {target: fault{failure.Stall, always, false}, twoBuilds: true, blamed: true},
		"a stall of both":           {target: fault{failure.Stall, always, false}, reference: fault{failure.Stall, always, false}, twoBuilds: true},
		"a stall without the other": {target: fault{failure.Stall, always, false}},
		"a loop without the other":  {target: fault{failure.Hang, always, false}, blamed: true},
		"a crash without the other": {target: fault{crash, always, false}, blamed: true},
		"one loop":                  {target: fault{failure.Hang, 1, false}, takesTurns: true, kept: true},
		"one crash":                 {target: fault{crash, 1, false}, twoBuilds: true, takesTurns: true, kept: true},
		"a crash on both clocks":    {target: fault{crash, always, true}, takesTurns: true, kept: true},
	} {
		kept := false
		build := func(f fault) *Build {
			var runs atomic.Int32
			b := &Build{Driver: d, TurnLimit: time.Minute}
			b.Run = func(context.Context, oracle.Driver, string) (string, error) {
				if runs.Add(1) > f.runs {
					return "", nil
				}
				return "", &InputError{Signature: f.signature, Report: func() { kept = true }}
			}
			b.FailsInRealTime = func(context.Context) bool {
				kept = kept || f.inRealTime
				return f.inRealTime
			}
			return b
		}
		got := Pair{Target: build(row.target), Reference: build(row.reference), Kind: refkind.OfLive(row.twoBuilds)}.Probe(t.Context())
		if (got.Why() == nil) != row.takesTurns || (got.Library != "") != row.takesTurns || got.Blamed != row.blamed || kept != row.kept {
			t.Errorf("%s: %+v; passed on to triage: %t", name, got, kept)
		}
	}
}

// Only triage can tell whether the breakpoints have caused a crash, so the probe must leave it to triage even if real time does not show it.
func TestProbeBlamesNobodyForTheBreakpoints(t *testing.T) {
	build := register.New().Target
	build.Breakpoints = new(breakpoints.Set)
	kept := false
	target := &Build{Driver: build.Watch(toy(t, "-rdynamic")), TurnLimit: time.Minute}
	target.Run = func(ctx context.Context, _ oracle.Driver, _ string) (string, error) {
		if usesCommonTable := runenv.Of(ctx).BreakpointTable == ""; usesCommonTable {
			return "", &InputError{Signature: "crash signal: trace", Report: func() { kept = true }}
		}
		return "", nil
	}
	target.FailsInRealTime = func(context.Context) bool { return false }
	if got := (Pair{Target: target}).Probe(t.Context()); got.Why() != nil || got.Blamed || !kept {
		t.Errorf("%+v; passed on to triage: %t", got, kept)
	}
}
