package cluster

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file lets triage run schedules.

// Format implements [subject.Engine].
func (e *Engine) Format() subject.Format {
	f := schedule.Format(false, func(s *sim.Schedule) subject.Input {
		if e.opts.Schedule != nil {
			s = e.onChosenClock(s)
		}
		return e.inputOf(s)
	})
	f.Replay, f.Register, f.Avoid = e.Replay, e.register, e.avoid
	f.Reference, f.LooseTiming, f.Given = e.referenceKind, true, e.opts.Schedule != nil
	return f
}

// input is a schedule as a [subject.Input].
type input struct {
	schedule.Base
	engine  *Engine
	options live.Options
	// drawn is the schedule of the episode, of which this one is a part.
	drawn *sim.Schedule
}

func (e *Engine) inputOf(s *sim.Schedule) input {
	return input{Schedule: s, engine: e, drawn: s}
}

// Virtual implements [subject.Input].
func (in input) Virtual() bool { return in.Schedule.Engine == plan.Virtual }

func (in input) with(s *sim.Schedule) input {
	in.Schedule = s
	return in
}

// leadingTo returns the part of a drawn schedule that leads to a violation. It includes the next event, to keep the delay before it.
func (in input) leadingTo(v *record.Violation, failed *record.Run) input {
	in.options.NoRestart = !slices.ContainsFunc(failed.Events, func(ev record.Event) bool { return ev.Text == live.RestartStep })
	if n := v.Step + 1; in.engine.opts.Schedule == nil && n <= in.Steps() {
		return in.with(&sim.Schedule{Setup: in.Schedule.Setup, Events: in.Schedule.Events[:n]})
	}
	return in
}

// isMeasurement reports whether a failure is a figure that is much worse than the other side's, and so takes both sides to show.
func isMeasurement(s failure.Signature) bool {
	return slices.Contains([]record.Check{record.RecoveryTime, record.LostWrites}, record.CheckOf(s))
}

// NeedsOnlyTarget reports whether the failure of a saved schedule shows without any other server.
func NeedsOnlyTarget(text []byte, s failure.Signature) bool {
	var saved sim.Schedule
	return saved.UnmarshalText(text) == nil && s != "" && !isMeasurement(s) && !plan.Upgrades(&saved)
}

func (in input) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, err error) {
	e := in.engine
	s, opts := in.Schedule, in.options
	if plan.Upgrades(s) && !e.opts.Plan.Upgrade || !e.canMove(s) || e.referenceKind == refkind.None && isMeasurement(r.Sought) {
		return target, reference, nil
	}
	opts.Sought, opts.GoesOn = r.Sought, in.Virtual()
	if r.RealTime {
		s = plan.InRealTime(s)
		in = in.with(s)
	} else if in.Virtual() {
		s = plan.InVirtualTime(s, r.Reseed)
	}
	var ours, theirs *record.Run
	switch {
	case r.Target && r.Reference && e.referenceKind.IsLive() || isMeasurement(r.Sought):
		ours, theirs, err = e.runOn(ctx, s, opts, e.target, e.oracle)
	case r.Target:
		ours, theirs, err = e.runOn(ctx, s, opts, e.target)
	default:
		theirs, ours, err = e.runOn(ctx, s, opts, e.oracle)
	}
	return in.runOf(ours, theirs, false), in.runOf(theirs, ours, true), err
}

// runOf describes the run of one side.
func (in input) runOf(own, other *record.Run, ofOracle bool) subject.Run {
	// A schedule without an upgrade stays on the old build, if there is one.
	onTarget := plan.Upgrades(in.Schedule) == in.engine.opts.Plan.Upgrade
	side := in.engine.target
	if ofOracle {
		side = in.engine.oracle
	}
	// A schedule for virtual time may pass in real time although the servers have its bug.
	altered := in.Virtual() && !side.Virtual
	run := subject.Run{Reached: own.Complete, Complete: own.Complete && !own.Starved && onTarget && !altered, Altered: altered}
	for _, v := range own.Violations {
		run.Failures = append(run.Failures, (&finding{in, v, own, other, ofOracle}).failure())
	}
	return run
}
