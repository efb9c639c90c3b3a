package live

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/internal/plan"
	"github.com/slotdiff/slotdiff/fuzz/internal/virtual"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/internal/harness/workload/record"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file finds out whether a server can run in virtual time, and runs a schedule there.

// turnLimit is how much real time a server's turn may take on an idle machine. A turn takes microseconds, and a start or a fork milliseconds.
const turnLimit = 5 * time.Second

// EnableTurns lets the server run schedules in virtual time, or says why it cannot. The episodes report what the probe's servers do wrong.
func (s *Server) EnableTurns(ctx context.Context) (err error) {
	if err := virtual.Unsuited(ctx, s.Driver, s.Hook); err != nil {
		return err
	}
	config, d := virtual.Config{TurnLimit: slowdown.Limit(ctx, turnLimit)}, register.Unwatched(s.Driver)
	if config.Library, err = virtual.Library(ctx); err != nil {
		return err
	}
	if err := virtual.Check(ctx, config, d); err != nil {
		return err
	}
	withoutThread := oracle.NodeSpec{Name: "probe", Directives: [][2]string{{virtual.AllocatorThread, "no"}}}
	s.refused[virtual.AllocatorThread], s.library = register.TryStart(ctx, s.Driver, withoutThread) != nil, config.Library
	return nil
}

// Repeats forms a small cluster twice in virtual time, and returns an error unless both runs are the same. A crash is no reason to leave virtual
// time, where the episodes will report it.
func (s *Server) Repeats(ctx context.Context) error {
	unwatched := *s
	unwatched.Driver = register.Unwatched(s.Driver)
	probe := &sim.Schedule{Setup: sim.Setup{Engine: plan.Virtual, Seed: 1, Nodes: plan.MinShards, Masters: plan.MinShards, Timeout: plan.CalmTimeout, Barrier: 1}}
	var runs [2]*record.Run
	err := each(ctx, []int{0, 1}, func(i int) (err error) {
		runs[i], err = runVirtual(ctx, probe, Side{Old: &unwatched, New: &unwatched}, Options{NoRestart: true})
		return err
	})
	return cmp.Or(err, differences(runs[0], runs[1]))
}

// differences says why the two runs of a probe rule virtual time out, or returns nil.
func differences(first, second *record.Run) error {
	switch {
	case first.Fails(record.Crash):
		return nil
	case !first.Complete && len(first.Violations) > 0:
		return errors.New("a cluster without faults fails there: " + first.Violations[0].Cause)
	case first.Traffic != second.Traffic || !bytes.Equal(first.History, second.History):
		return errors.New("two runs with one seed differ")
	}
	return nil
}

func runVirtual(ctx context.Context, s *sim.Schedule, side Side, opts Options) (*record.Run, error) {
	config := virtual.Config{Library: side.New.library, Seed: s.Seed, TurnLimit: slowdown.Limit(ctx, turnLimit)}
	w, err := newVirtualWorld(ctx, config, side, s.Nodes)
	if err != nil {
		return new(record.Run), err
	}
	defer w.Close()
	opts.Load = nil // no machine is too busy for virtual time
	run, err := runOnce(w.Context(), s, side, opts, w)
	run.Traffic = w.traffic.Sum64()
	switch cause := context.Cause(w.Context()); {
	case ctx.Err() != nil || cause == nil:
	case w.Stalled() != nil:
		v := record.Violated(record.Hang, stopsAnswering, "%s does not end its turn", w.memberOf(w.Stalled()).name)
		v.At, v.Steps = run.Took, w.cluster.steps
		run.Violations, err = append(run.Violations, v), nil
	case errors.Is(cause, virtual.ErrStalled):
		err = errors.Join(ErrSetup, cause)
	default:
		err = cause
	}
	return run, err
}
