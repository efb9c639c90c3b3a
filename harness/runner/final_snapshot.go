package runner

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/runner/internal/compare"
	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/run/judge"
	"github.com/slotdiff/slotdiff/internal/target/state"
)

// finalSnapshot compares the sides after the last step. It returns nil if the case has not shown that they should be in one state.
func (r *run) finalSnapshot(ctx context.Context) *verdict.Step {
	if !r.cfg.Snapshot || len(r.setUp) < 2 || r.res.Verdict != verdict.Pass || r.judge.Over() || r.cfg.Mode == Hardened ||
		r.judge.MissesCommand() {
		return nil
	}
	if r.builder != nil && (r.builder.Builds() || r.cfg.Probed.Lacks&plan.SnapshotNeeds != 0) {
		return nil
	}
	ctx, cancel := r.sides.Within(ctx, endAllowance)
	defer cancel()
	st := FullSnapshotStep()
	step, _ := r.fullSnapshot(ctx, "state at the end", verb.ReadStep(&st))
	return step
}

// judgeSnapshot judges the final snapshot once the servers have stopped. Nothing was recorded for it, so timing could explain a difference.
// It counts if the judge confirms it. One that comes only now and then makes the case flaky.
func (r *run) judgeSnapshot(ctx context.Context, step *verdict.Step) {
	if step == nil || r.res.Verdict != verdict.Pass {
		return
	}
	ruling, tally := judge.Confirmed, judge.Tally{}
	if !step.Faulty() {
		differences := state.Differences(step.Want, step.Target.Lines)
		if differences == nil {
			return
		}
		if r.cfg.Oracle == r.cfg.Reused { // an earlier case may have left that state, so [runReusing] starts over
			r.res.Verdict = verdict.Unknown
			return
		}
		step.Want, step.Target.Lines = state.Select(step.Want, differences), state.Select(step.Target.Lines, differences)
		step.Oracle.Lines = step.Want
		if !r.cfg.Proven.differsEverywhere(step) {
			var failed *verdict.Result
			if tally, failed = r.trySnapshot(ctx, step, differences); failed != nil { // a crash counts whenever it is seen
				r.res.Steps, r.res.Sides = failed.Steps[:len(failed.Steps)-1], failed.Sides
				step = &failed.Steps[len(failed.Steps)-1]
			} else {
				ruling = tally.Rule(judge.Difference)
			}
		}
		if ruling == judge.Confirmed {
			r.cfg.Proven.noteDifferences(differences)
		}
	}
	switch {
	case ruling == judge.Noise:
		step.Target.Lines, step.Target.Masks = step.Want, append(step.Target.Masks, mask.SnapshotVaries)
	case ruling == judge.Unconfirmed && !tally.OutOfTime:
		first := *r.res
		step.Verdict = verdict.Fail
		first.Verdict, first.Cause, first.Steps = verdict.Fail, compare.Explain(step), append(slices.Clip(first.Steps), *step)
		r.res.Again = &verdict.Retries{Plays: tally.Runs, Came: tally.Hits, First: &first}
		return
	}
	r.judge.Check(step)
	r.res.Steps = append(r.res.Steps, *step)
}

// trySnapshot runs the case again, on both sides and on the oracle alone, and returns what the judge makes of the facts that differed. It
// also returns a run in which the target failed, if there was one.
func (r *run) trySnapshot(ctx context.Context, step *verdict.Step, differences []state.Difference) (judge.Tally, *verdict.Result) {
	c := r.c.Clone()
	last := &c.Sections[len(c.Sections)-1]
	last.Steps = append(last.Steps, FullSnapshotStep())
	c.Header.Deadline = c.Deadline() * foreignSlowdown
	alone := Config{Oracle: r.cfg.Oracle, Seed: r.cfg.Seed, Mode: Strict, Omit: r.cfg.Omit, SkipEnd: true, starts: r.cfg.starts}
	both := alone
	both.Target, both.Probed, both.Lie = r.cfg.Target, r.cfg.Probed, r.cfg.Lie
	var failed atomic.Pointer[verdict.Result]
	rerun := func(ctx context.Context, cfg Config) (out judge.Run) {
		res := Run(ctx, c, cfg)
		if ctx.Err() == nil && res.TargetFailed() {
			failed.Store(res)
		}
		if steps := res.Steps; len(steps) > 0 && IsFullSnapshot(&steps[len(steps)-1]) {
			end := steps[len(steps)-1]
			out.Reference, out.Target = state.Select(end.Oracle.Given(), differences), state.Select(end.Target.Given(), differences)
			out.Hit = state.Differences(out.Reference, out.Target) != nil
		}
		return out
	}
	trial := judge.Trial{
		Seen: judge.Run{Hit: true, Reference: step.Want, Target: step.Target.Lines}, Runs: sampleRuns, Parallel: sampleRuns,
		Rerun:   func(ctx context.Context) judge.Run { return rerun(ctx, both) },
		Control: func(ctx context.Context, _ int, _ bool) judge.Run { return rerun(ctx, alone) },
	}
	tally := trial.Confirm(ctx)
	return tally, failed.Load()
}

// differingKinds counts, for each kind of fact, the cases whose final snapshot differs in it.
type differingKinds struct {
	mu    sync.Mutex
	cases map[string]int
}

// manyCases is in how many cases a kind of fact must differ before later ones spend little time on it.
const manyCases = 10

func (p *Proven) noteDifferences(differences []state.Difference) {
	if p == nil {
		return
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	if p.differing.cases == nil {
		p.differing.cases = map[string]int{}
	}
	for i, d := range differences {
		if !slices.ContainsFunc(differences[:i], func(e state.Difference) bool { return e.Want.Kind == d.Want.Kind }) {
			p.differing.cases[d.Want.Kind]++
		}
	}
}

// differsEverywhere reports whether a snapshot differs only in kinds of fact in which many cases have.
func (p *Proven) differsEverywhere(step *verdict.Step) bool {
	if p == nil {
		return false
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	return !slices.ContainsFunc(state.Differences(step.Want, step.Target.Lines), func(d state.Difference) bool {
		return p.differing.cases[d.Want.Kind] < manyCases
	})
}
