package runner

import (
	"context"
	"slices"
	"sync"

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
	if p := r.cfg.Probed; p != nil && r.plan.NoFailover && !p.Takes(plan.NoFailover) {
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
		narrow(step, differences)
		if !r.cfg.Proven.differsEverywhere(step) {
			trial := r.newSnapshotTrial()
			tally, differences = trial.confirm(ctx, step, differences)
			if failed := trial.failed.Load(); failed != nil { // a crash counts whenever it is seen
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

// narrow leaves only the facts of some differences in a snapshot.
func narrow(step *verdict.Step, differences []state.Difference) {
	step.Want, step.Target.Lines = state.Select(step.Want, differences), state.Select(step.Target.Lines, differences)
	step.Oracle.Lines = step.Want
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
