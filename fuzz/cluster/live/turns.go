package live

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file runs schedules in virtual time, including the schedule that probes whether a server supports virtual time.

// turnLimit is the default of [Server].TurnLimit: how much real time a node may take for one turn in virtual time. A turn takes microseconds, and a
// start or a fork milliseconds.
const turnLimit = 5 * time.Second

// TakeTurns lets the server run schedules in virtual time. library is the library that the server must preload for that, as its probe has returned
// it.
func (s *Server) TakeTurns(library string) { s.library = library }

// ProbeSchedule returns the schedule that tests whether a server can run in virtual time. It only forms a small cluster.
func ProbeSchedule() *sim.Schedule {
	return &sim.Schedule{Engine: plan.Virtual, Seed: 1, Nodes: plan.MinShards, Masters: plan.MinShards, Timeout: plan.CalmTimeout, Barrier: 1}
}

// Startable describes the server for a probe of virtual time that only starts the server, and runs no schedule.
func (s *Server) Startable(ctx context.Context) *virtual.Build {
	withoutThread := oracle.NodeSpec{Name: "probe", Directives: [][2]string{{virtual.AllocatorThread, "no"}}}
	b := &virtual.Build{Driver: s.Driver, Hook: s.Hook, TurnLimit: slowdown.Limit(ctx, s.TurnLimit)}
	s.refused[virtual.AllocatorThread] = b.IsUnsuited(ctx) || register.TryStart(ctx, s.Driver, withoutThread) != nil
	return b
}

// Probeable describes the server for a probe of virtual time that also runs [ProbeSchedule]. If that run fails and the probe decides to report it,
// report is called with the run.
func (s *Server) Probeable(ctx context.Context, report func(*record.Run)) *virtual.Build {
	b := s.Startable(ctx)
	b.Run = func(ctx context.Context, d oracle.Driver, library string) (string, error) {
		probed := *s
		probed.Driver, probed.library = d, library
		run, err := runVirtual(ctx, ProbeSchedule(), Side{Old: &probed, New: &probed}, Options{NoRestart: true})
		if err != nil || run.Complete || len(run.Violations) == 0 {
			return fmt.Sprintf("%d %s", run.Traffic, run.History), err
		}
		logs := map[string]string{}
		for _, lane := range run.Lanes {
			logs[lane.Name] = lane.Log
		}
		return "", virtual.FailedInput("a cluster without faults", run.Violations, logs, func() { report(run) })
	}
	return b
}

func runVirtual(ctx context.Context, s *sim.Schedule, side Side, opts Options) (*record.Run, error) {
	config := virtual.Config{Library: side.New.library, Seed: s.Seed, TurnLimit: slowdown.Limit(ctx, side.New.TurnLimit)}
	w, err := newVirtualWorld(ctx, config, side, &s.Setup)
	if err != nil {
		return new(record.Run), err
	}
	defer w.Close()
	run, err := runOnce(w.Context(), s, side, opts, w)
	run.Traffic = w.traffic.Sum64()
	switch cause := context.Cause(w.Context()); {
	case ctx.Err() != nil || cause == nil:
	case errors.Is(cause, virtual.ErrStalled):
		v := virtual.Halted(cause, opts.Sought)
		v.At, v.Step = run.Took, w.cluster.steps
		run.Violations, err = append(run.Violations, v), nil
	default:
		err = cause
	}
	return run, err
}
