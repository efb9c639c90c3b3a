package cluster

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// This file chooses between real and virtual time.

// chooseMeans decides what the generated schedules may use, such as virtual time and new addresses for nodes. For a schedule that the user has given,
// it decides between real and virtual time.
func (e *Engine) chooseMeans(ctx context.Context) error {
	choice, given := e.clock, e.opts.Schedule
	e.means.Addresses = !slices.ContainsFunc(e.servers(), func(s *live.Server) bool { return !s.CanMove() })
	e.means.IPs = e.means.Addresses && e.drawsIPs()
	switch {
	case choice == clock.Real, choice == "" && given != nil && given.Engine != plan.Virtual:
		return nil
	}
	why := e.enableTurns(ctx)
	switch {
	case why == nil:
		e.means.Virtual = true
	case choice == clock.Virtual:
		return cmp.Or(ctx.Err(), fmt.Errorf("--clock virtual: %w", why))
	case given != nil && e.target.Virtual: // replay the bug even if the reference, say in a container, needs real time
		e.means.Virtual = true
	default:
		e.LeftOut = append(e.LeftOut, clock.LeftOut+why.Error())
	}
	return ctx.Err()
}

// drawsIPs reports whether generated schedules may give a restarted node a new IP address, and not only new ports. If a server rules that out, it
// adds the reason to e.LeftOut.
func (e *Engine) drawsIPs() bool {
	if e.opts.Schedule != nil || !e.opts.Plan.Faults.Has(plan.Kill) {
		return false
	}
	if slices.ContainsFunc(e.servers(), func(s *live.Server) bool { return !s.CanAnnounce() }) {
		e.LeftOut = append(e.LeftOut, "new IP addresses: they need "+needsOfIPs)
		return false
	}
	return true
}

// servers returns each server once, those of the target's side first.
func (e *Engine) servers() (list []*live.Server) {
	for _, s := range []*live.Server{e.target.New, e.target.Old, e.oracle.New} {
		if s != nil && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// enableTurns probes whether the servers can run in virtual time, and enables it for the sides that can. It returns why some server cannot run in
// virtual time, or nil if all can.
func (e *Engine) enableTurns(ctx context.Context) error {
	pair := virtual.Pair{Target: e.forProbe(ctx, e.target.New), Kind: e.referenceKind}
	if e.oracle.New != nil && e.oracle.New != e.target.New {
		pair.Reference = e.forProbe(ctx, e.oracle.New)
	}
	got := pair.Probe(ctx)
	e.probed.AddProbe(got, triage.ProbeInput{Engine: e, Fuzzer: e.Name(), File: scheduleFile, Text: saved(live.ProbeSchedule())})
	if got.Target != nil {
		return got.Why()
	}
	if e.target.Old != e.target.New {
		if _, err := e.forProbe(ctx, e.target.Old).Probe(ctx); err != nil {
			return fmt.Errorf("the old version cannot take turns: %w", err)
		}
	}
	for _, s := range e.servers() {
		s.TakeTurns(got.Library)
	}
	e.target.Virtual, e.oracle.Virtual = true, got.Reference == nil
	return got.Why()
}

// forProbe describes a server for the probe that tests whether it can run in virtual time. If the user or a saved schedule asks for virtual time, the
// probe only starts the server, and does not check that runs repeat exactly.
func (e *Engine) forProbe(ctx context.Context, s *live.Server) *virtual.Build {
	probe, side := live.ProbeSchedule(), live.Side{Old: s, New: s, Reference: s != e.target.New}
	if given := e.opts.Schedule; e.clock == clock.Virtual || given != nil && !bytes.Equal(marshal(given), marshal(probe)) {
		return s.Startable(ctx)
	}
	report := func(ran *sim.Schedule, run *record.Run) {
		for _, v := range run.Violations {
			if !side.Reference {
				e.probed.Add(e.candidateOf(ran, v, run, new(record.Run), v.Check == record.Crash && e.control))
			}
		}
	}
	b := s.Probeable(ctx, func(run *record.Run) { report(probe, run) })
	b.FailsInRealTime = func(ctx context.Context) bool {
		inRealTime := plan.InRealTime(probe)
		run, _ := e.runSide(ctx, inRealTime, side, live.Options{NoRestart: true}) // the episodes report a failure of the harness
		if run.Complete || len(run.Violations) == 0 {
			return false
		}
		report(inRealTime, run)
		return true
	}
	return b
}

// onChosenClock returns the user's schedule, converted for the clock that was chosen.
func (e *Engine) onChosenClock(s *sim.Schedule) *sim.Schedule {
	if e.means.Virtual {
		return plan.InVirtualTime(s, 0)
	}
	return plan.InRealTime(s)
}
