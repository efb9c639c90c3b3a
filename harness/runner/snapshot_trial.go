package runner

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/state"
)

// snapshotTrial repeats a case whose final snapshot differs, on both sides and on the oracle alone.
type snapshotTrial struct {
	c           *scenario.Case
	both, alone repeats
	// failed is a run in which the target crashed or hung, if there was one.
	failed atomic.Pointer[verdict.Result]
}

// repeats are the runs of a case under one configuration.
type repeats struct {
	cfg Config

	mu sync.Mutex
	// ends has the final snapshot of each run, or nil if the run did not get there.
	ends []*verdict.Step
}

func (r *run) newSnapshotTrial() *snapshotTrial {
	t := &snapshotTrial{c: r.c.Clone()}
	last := &t.c.Sections[len(t.c.Sections)-1]
	last.Steps = append(last.Steps, FullSnapshotStep())
	t.c.Header.Deadline = t.c.Deadline() * foreignSlowdown
	t.alone.cfg = r.cfg.referenceAlone(r.c.Case)
	t.alone.cfg.SkipEnd = true
	t.both.cfg = t.alone.cfg
	t.both.cfg.Target, t.both.cfg.Probed, t.both.cfg.Lie = r.cfg.Target, r.cfg.Probed, r.cfg.Lie
	return t
}

// confirm returns the judge's tally, and the differences that are noise. A fact that always differs must not bring others with it that
// chance decides, such as the winner of an election, so those are also judged on their own.
func (t *snapshotTrial) confirm(ctx context.Context, step *verdict.Step, all []state.Difference) (_ judge.Tally, noise []state.Difference) {
	tally := t.try(ctx, step, all)
	if tally.Rule(judge.Difference) == judge.Noise {
		return tally, all
	}
	others := slices.DeleteFunc(slices.Clone(all), t.steady)
	if len(others) > 0 && len(others) < len(all) && t.try(ctx, step, others).Rule(judge.Difference) == judge.Noise {
		return tally, others
	}
	return tally, nil
}

// steady reports whether the oracle has shown the same value for a fact in every run, and the target never that value.
func (t *snapshotTrial) steady(d state.Difference) bool {
	fact, want := []state.Difference{d}, []string{d.Want.String()}
	return !slices.ContainsFunc(slices.Concat(t.both.ends, t.alone.ends), func(end *verdict.Step) bool {
		run := shownIn(end, fact)
		return run.Reference != nil && !slices.Equal(run.Reference, want) || slices.Equal(run.Target, want)
	})
}

// try lets the judge rule on some facts.
func (t *snapshotTrial) try(ctx context.Context, step *verdict.Step, differences []state.Difference) judge.Tally {
	both, alone := t.series(&t.both), t.series(&t.alone)
	trial := judge.Trial{
		Seen: shownIn(step, differences), Runs: sampleRuns, Parallel: sampleRuns, EvenHanded: t.both.cfg.OnlyNew,
		Rerun:   func(ctx context.Context) judge.Run { return shownIn(both(ctx), differences) },
		Control: func(ctx context.Context, _ int, _ bool) judge.Run { return shownIn(alone(ctx), differences) },
	}
	return trial.Confirm(ctx)
}

// series returns a function that gives the final snapshot of another run with each call. It uses up the earlier runs first.
func (t *snapshotTrial) series(r *repeats) func(context.Context) *verdict.Step {
	earlier := slices.Clone(r.ends)
	var calls atomic.Int64
	return func(ctx context.Context) (end *verdict.Step) {
		if i := int(calls.Add(1)) - 1; i < len(earlier) {
			return earlier[i]
		}
		res := Run(ctx, t.c, r.cfg)
		n := len(res.Steps)
		if ctx.Err() == nil && res.TargetFailed() && res.Steps[n-1].Faulty() {
			t.failed.Store(res)
		}
		if n > 0 && IsFullSnapshot(&res.Steps[n-1]) {
			end = &res.Steps[n-1]
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.ends = append(r.ends, end)
		return end
	}
}

// shownIn returns what a snapshot, which may be nil, says about the facts of some differences.
func shownIn(end *verdict.Step, differences []state.Difference) (run judge.Run) {
	if end != nil {
		run.Reference, run.Target = state.Select(end.Oracle.Given(), differences), state.Select(end.Target.Given(), differences)
		run.Hit = state.Differences(run.Reference, run.Target) != nil
	}
	return run
}
