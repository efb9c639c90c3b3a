package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// This file chooses between real and virtual time.

// chooseClocks enables virtual time for both builds or for neither.
func (e *Engine) chooseClocks(ctx context.Context) (draw.Clocks, error) {
	choice := e.env.Clock
	if choice == clock.Real {
		return draw.OnlyReal, nil
	}
	got := e.probeClocks(ctx)
	why := got.Why()
	if e.opts.Trace != nil && e.referenceKind() != refkind.OtherBuild && got.Target == nil {
		why = nil // the default reference, in a container, must not keep a replay from showing its bug
	}
	switch {
	case why != nil && choice == clock.Virtual:
		return draw.OnlyReal, cmp.Or(ctx.Err(), fmt.Errorf("--clock virtual: %w", why))
	case why != nil:
		probe := drive.ProbeTrace()
		e.probed.AddProbe(got, triage.ProbeInput{Engine: e, Fuzzer: e.Name(), File: TraceFile, Text: probe.Text(), Steps: len(probe.Steps)})
		e.LeftOut, e.WhyReal = append(e.LeftOut, clock.LeftOut+why.Error()), why
		return draw.OnlyReal, nil //nolint:nilerr // the campaign goes on in real time, and says why
	}
	e.opts.Target.TakeTurns(got.Library)
	if e.opts.Reference != nil && got.Reference == nil {
		e.opts.Reference.TakeTurns(got.Library)
	}
	if choice == clock.Virtual {
		return draw.OnlyVirtual, nil
	}
	return draw.MostlyVirtual, nil
}

func (e *Engine) probeClocks(ctx context.Context) virtual.Probed {
	pair := virtual.Pair{Target: e.forProbe(ctx, e.opts.Target, e.target), Kind: e.referenceKind()}
	if e.opts.Reference != nil {
		pair.Reference = e.forProbe(ctx, e.opts.Reference, e.reference)
	}
	return pair.Probe(ctx)
}

// forProbe leaves out the check that runs repeat exactly if the user or a saved trace asks for virtual time.
func (e *Engine) forProbe(ctx context.Context, s *drive.Server, build runner) *virtual.Build {
	if saved := e.opts.Trace; e.env.Clock == clock.Virtual || saved != nil && nameOf(saved) != nameOf(drive.ProbeTrace()) {
		return s.Startable(ctx)
	}
	report := func(res *drive.Result) {
		if build == e.target {
			e.probed.Add(e.candidatesOf(res, nil)...)
		}
	}
	b := s.Probeable(ctx, report)
	b.FailsInRealTime = func(ctx context.Context) bool {
		res, _ := e.run(ctx, build, drive.ProbeTrace().InRealTime(), drive.Options{Fresh: true}) // the episodes report a failure of the harness
		fails := slices.ContainsFunc(res.Violations, (*record.Violation).Fatal)
		if fails {
			report(res)
		}
		return fails
	}
	return b
}

// chooseClockOfSaved is for a saved trace, which keeps its own clock unless the user names another.
func (e *Engine) chooseClockOfSaved(ctx context.Context) error {
	t := e.opts.Trace
	if e.env.Clock == clock.Virtual && !t.Virtual {
		t = t.InVirtualTime(1)
	}
	if !t.Virtual && !e.env.Bugs.IsStored() { // the stored bugs have their own clocks
		return nil
	}
	if t.Virtual && drive.NeedsRealTime(t) && e.env.Clock != clock.Real {
		return errors.New("a trace with TLS, threads, load or reset cannot run in virtual time; use --clock real")
	}
	clocks, err := e.chooseClocks(ctx)
	if clocks == draw.OnlyReal {
		t = t.InRealTime()
	}
	e.opts.Trace = t
	return err
}
