package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
)

// This file chooses between real and virtual time.

// ProbeClock says why the swarm cannot run a server in virtual time, or returns nil.
func ProbeClock(ctx context.Context, s *drive.Server) error {
	if err := s.EnableTurns(ctx); err != nil {
		return err
	}
	return s.Repeats(ctx)
}

// chooseClocks enables virtual time for both builds or for neither.
func (e *Engine) chooseClocks(ctx context.Context) (draw.Clocks, error) {
	choice := clock.Chosen(ctx)
	if choice == clock.Real {
		return draw.OnlyReal, nil
	}
	target, reference := e.probeClocks(ctx)
	why := e.whyReal(target, reference)
	switch {
	case why == nil && choice == clock.Virtual:
		return draw.OnlyVirtual, nil
	case why == nil:
		return draw.MostlyVirtual, nil
	case choice == clock.Virtual:
		return draw.OnlyReal, cmp.Or(ctx.Err(), fmt.Errorf("--clock virtual: %w", why))
	}
	if e.isTargetsFault(ctx, target, reference) {
		e.noteProbed(triage.Candidate{Subject: &turnless{e, target, time.Now()}})
	}
	e.opts.Target.DisableTurns()
	cmp.Or(e.opts.Reference, e.opts.Target).DisableTurns()
	e.LeftOut, e.WhyReal = append(e.LeftOut, clock.LeftOut+why.Error()), why
	return draw.OnlyReal, nil
}

// probeRounds is how often two builds are probed before the target alone is said to fail. A busy machine can fail either of them.
const probeRounds = 3

// probeClocks says why each build cannot run in virtual time.
func (e *Engine) probeClocks(ctx context.Context) (target, reference error) {
	for range probeRounds {
		target, reference = e.probeClock(ctx, e.opts.Target), e.probeClock(ctx, e.opts.Reference)
		if e.opts.Trace != nil && e.referenceKind() != refkind.OtherBuild { // the default reference, in a container, must not keep a replay from showing its bug
			reference = nil
		}
		e.failsInRealTime(ctx, e.reference, reference)
		if e.failsInRealTime(ctx, e.target, target) { // that is a finding, and must not cost the other episodes their clock
			return nil, reference
		}
		if !e.isTargetsFault(ctx, target, reference) {
			break
		}
	}
	return target, reference
}

// probeClock skips the check that runs repeat exactly if the user or a saved trace asks for virtual time. s may be nil.
func (e *Engine) probeClock(ctx context.Context, s *drive.Server) error {
	saved := e.opts.Trace
	switch {
	case s == nil:
		return nil
	case clock.Chosen(ctx) == clock.Virtual, saved != nil && nameOf(saved) != nameOf(drive.ProbeTrace()):
		return s.EnableTurns(ctx)
	}
	return ProbeClock(ctx, s)
}

// failsInRealTime repeats the probe's trace without the preload library, if a server has crashed or stalled in it. The register sees that run. err is
// from the probe of the build.
func (e *Engine) failsInRealTime(ctx context.Context, build runner, err error) bool {
	failed, ok := errors.AsType[drive.ProbeError](err)
	if !ok || !failed.Breaks(drive.Crash) && !failed.Breaks(drive.Turns) {
		return false
	}
	res, _ := e.run(ctx, build, drive.ProbeTrace().InRealTime(), drive.Options{Fresh: true}) // the episodes report a failure of the harness
	if !slices.ContainsFunc(res.Violations, (*drive.Violation).Fatal) {
		return false
	}
	if build == e.target {
		e.noteProbed(e.candidatesOf(res, nil)...)
	}
	return true
}

// noteProbed keeps candidates for the first episode that ends.
func (e *Engine) noteProbed(found ...triage.Candidate) { e.probed.Store(&found) }

// isTargetsFault reports whether the results of both probes must not let a run pass: the target has crashed, or it alone keeps two builds in real time.
func (e *Engine) isTargetsFault(ctx context.Context, target, reference error) bool {
	switch {
	case target == nil || ctx.Err() != nil:
		return false
	case e.referenceKind() != refkind.OtherBuild || reference != nil:
		return crashesInProbe(target) && !crashesInProbe(reference)
	}
	isAsked := !e.env.Baseline.Predates().Has(checks.SwarmAnswers)
	return crashesInProbe(target) || isAsked && e.opts.Target.ShouldTakeTurns(ctx, target)
}

func crashesInProbe(err error) bool {
	failed, ok := errors.AsType[drive.ProbeError](err)
	return ok && failed.Breaks(drive.Crash)
}

// whyReal puts the results of both probes into one error. It is nil if they have passed.
func (e *Engine) whyReal(target, reference error) error {
	switch {
	case target != nil && reference == nil && e.referenceKind() == refkind.OtherBuild:
		return fmt.Errorf("%w; the target cannot: %w", clock.ErrOnlyTargetIsReal, target)
	case target != nil:
		return fmt.Errorf("%s%w", clock.CannotTakeTurns, target)
	case reference != nil:
		return fmt.Errorf("the reference cannot take turns: %w", reference)
	}
	return nil
}

// chooseClockOfSaved is for a saved trace, which keeps its own clock unless the user names another.
func (e *Engine) chooseClockOfSaved(ctx context.Context) error {
	t := e.opts.Trace
	if clock.Chosen(ctx) == clock.Virtual && !t.Virtual {
		t = t.InVirtualTime(1)
	}
	if !t.Virtual && !e.env.Bugs.IsStored() { // the stored bugs have their own clocks
		return nil
	}
	if t.Virtual && drive.NeedsRealTime(t) && clock.Chosen(ctx) != clock.Real {
		return errors.New("a trace with TLS, threads, load or reset cannot run in virtual time; use --clock real")
	}
	clocks, err := e.chooseClocks(ctx)
	if clocks == draw.OnlyReal {
		t = t.InRealTime()
	}
	e.opts.Trace = t
	return err
}
