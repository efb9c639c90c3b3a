package judge

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
	"github.com/slotdiff/slotdiff/internal/harness/state"
)

// Facts rules on the differences of a final snapshot. The case's runs must end with one. It returns the differences that are noise, and a
// run in which the target crashed or hung, if there was one.
//
// A fact that always differs must not bring others with it that chance decides, such as the winner of an election, so those are also
// judged on their own.
func (c *Case) Facts(ctx context.Context, step *verdict.Step, all []state.Difference) (t Tally, varying []state.Difference, failed *verdict.Result) {
	c.reruns.run, c.references.run = c.Rerun, c.Reference
	try := func(differences []state.Difference) Tally {
		both, alone := c.reruns.series(nil), c.references.series(nil)
		trial := Trial{
			Seen: shownIn(step, differences), Runs: roundSize, Parallel: c.Parallel, EvenHanded: c.Pair != nil,
			Rerun:   func(ctx context.Context) Run { return shownIn(endOf(both(ctx)), differences) },
			Control: func(ctx context.Context, _ int, _ bool) Run { return shownIn(endOf(alone(ctx)), differences) },
		}
		if c.Pair != nil {
			trial.Learn = noise.Learn
		}
		return trial.Confirm(ctx)
	}
	if t = try(all); t.Rule(Difference) == Noise {
		varying = all
	} else if others := slices.DeleteFunc(slices.Clone(all), c.steady); len(others) > 0 && len(others) < len(all) && try(others).Rule(Difference) == Noise {
		varying = others
	}
	for _, r := range c.reruns.all() {
		if r.TargetFailed() && r.Steps[len(r.Steps)-1].Faulty() {
			failed = r
		}
	}
	return t, varying, failed
}

// steady reports whether the reference has shown the same value for a fact in every run, and the target never that value.
func (c *Case) steady(d state.Difference) bool {
	want := []string{d.Want.String()}
	return !slices.ContainsFunc(slices.Concat(c.reruns.all(), c.references.all()), func(r *verdict.Result) bool {
		run := shownIn(endOf(r), []state.Difference{d})
		return run.Reference != nil && !slices.Equal(run.Reference, want) || slices.Equal(run.Target, want)
	})
}

// endOf returns the final snapshot of a run, or nil if it did not get there.
func endOf(r *verdict.Result) *verdict.Step {
	for i, st := range slices.Backward(r.Steps) {
		if st.Line == 0 && st.Text == causekey.Snapshot {
			return &r.Steps[i]
		}
	}
	return nil
}

// shownIn returns what a snapshot, which may be nil, says about the facts of some differences.
func shownIn(end *verdict.Step, differences []state.Difference) (run Run) {
	if end != nil {
		run.Reference, run.Target = state.Select(end.Oracle.Given(), differences), state.Select(end.Target.Given(), differences)
		run.Hit = state.Differences(run.Reference, run.Target) != nil
	}
	return run
}

// endVaries reports whether a step is a final snapshot with facts that the reference shows too, now and then. [Case.Facts] stops after
// one round if the target always gives one side of the reference's coin toss. This is longer, because only one case of each cause gets it.
func (c *Case) endVaries(ctx context.Context, st *verdict.Step) bool {
	if c.Reference == nil || c.Retries == 0 || st.Line != 0 || st.Target == nil {
		return false
	}
	differences := state.Differences(st.Want, st.Target.Given())
	seen, control := state.Select(st.Target.Given(), differences), c.references.series(nil)
	for round := 0; round < controlRounds && seen != nil; round++ {
		ends := Repeat(ctx, roundSize, c.Parallel, func(int) []string { return shownIn(endOf(control(ctx)), differences).Reference })
		if among(ends, seen) {
			return true
		}
	}
	return false
}
