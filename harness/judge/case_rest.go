package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// A ruling covers one step. If that step has kept two builds from comparing the rest of a case, the case is repeated without it.

// frequentFailure is how many cases and repetitions one failure that both builds have may end. After that, cases are no longer repeated to get past
// that failure, because each repetition costs new servers.
const frequentFailure = 50

// decideRest repeats a case without the steps that ended it early, until every other step has been compared. It merges the repetitions into res. For
// example, if both builds crash at step 3, a repetition without step 3 compares the steps after it.
func (c *Case) decideRest(ctx context.Context, res *verdict.Result) *verdict.Result {
	cases := []*Case{c}
	for last := res; ctx.Err() == nil && !c.endsInFrequentFailure(last); {
		next := c.Pair.Without(blockingSteps(last))
		if next == nil {
			break
		}
		c = c.copySettingsTo(next)
		if cases, last = append(cases, c), c.decide(ctx, c.Rerun(ctx)); ctx.Err() == nil {
			res = join(res, last)
			Settle(res)
		}
	}
	left := blockingSteps(res)
	switch {
	case c.failed && res.End == outcome.AfterExcuse:
		res.End = outcome.AfterFailure
	case c.failed:
	case stoppedByReference(res, left):
		res.Unreached = outcome.ReferenceStops
	case left == nil:
		for _, c := range cases {
			if own := c.decideAlone(ctx, res); own != nil {
				return own
			}
		}
	}
	return res
}

// copySettingsTo copies the settings of c to next, which is a variant of the same case, and returns next.
func (c *Case) copySettingsTo(next *Case) *Case {
	next.Retries, next.Parallel, next.Confirmed, next.Register, next.failed = c.Retries, c.Parallel, c.Confirmed, c.Register, c.failed
	next.withoutBreakpoints = c.withoutBreakpoints
	return next
}

// endsInFrequentFailure reports whether a run has ended with a crash or a hang that both builds have hit more than [frequentFailure] times. It is
// false for a sheet, which is cheap to continue, because a repetition leaves out the earlier rows.
func (c *Case) endsInFrequentFailure(r *verdict.Result) bool {
	return r.Grids == nil && slices.ContainsFunc(slices.Concat(failures(r, verdict.Target), failures(r, verdict.Oracle)), func(f incident) bool {
		return f.step == &r.Steps[len(r.Steps)-1] && f.step.Outcome.IsInherited() && c.Register.Excused(f.Failure) > frequentFailure
	})
}

// decideAlone rules on the runs in which the target ran alone, past a step on which the reference fails. A later failure of the target may need that
// very step, so the repetitions without the step cannot show it. decideAlone returns nil unless such a failure counts against the target.
func (c *Case) decideAlone(ctx context.Context, res *verdict.Result) *verdict.Result {
	for _, r := range c.targets.results {
		for _, f := range failures(r, verdict.Target) {
			switch theirs := find(res, verdict.Oracle, f.Failure).step; {
			case f.timing || find(res, verdict.Target, f.Failure).step != nil:
			case theirs != nil: // the target has the same failure at a later step
				theirs.Outcome = outcome.Inherited
				Enter(c.Register, f.Failure, theirs.Outcome)
				labelCauses(res, theirs)
			default:
				own := c.copySettingsTo(&Case{Rerun: c.Target, Reference: c.Reference, Pair: c.Pair}).decide(ctx, r)
				if hasUnexcusedFailure(own) || own.Counts().Has(outcome.Unconfirmed) {
					return own
				}
				return nil
			}
		}
	}
	return nil
}

// blockingSteps returns the step that has ended a run, or else the excused differences that kept its final state from being judged.
func blockingSteps(r *verdict.Result) (out []*verdict.Step) {
	for i := range r.Steps {
		switch st := &r.Steps[i]; {
		case st.Line == 0:
			return nil
		case r.End == outcome.AfterExcuse && st.Verdict == verdict.Fail && st.Outcome == "":
			return nil
		case r.End == outcome.AfterExcuse && (st.Verdict == verdict.Known || st.Outcome == outcome.Varies):
			out = append(out, st)
		}
	}
	if !endedByLastStep(r) {
		return out
	}
	return []*verdict.Step{&r.Steps[len(r.Steps)-1]}
}

// labelCauses marks the causes of a failure that is inherited or fixed, to distinguish them from those that count against the target.
func labelCauses(res *verdict.Result, st *verdict.Step) {
	if !st.Outcome.IsInherited() && !st.Outcome.IsFixed() {
		return
	}
	for i := range res.Causes {
		if v := &res.Causes[i]; v.Line == st.Line && v.Kind != causekey.Divergence {
			v.Known, v.Outcome = verdict.Acceptance(st.Outcome), st.Outcome
		}
	}
}

// join merges next, a repetition of a case, into its first result. It adds the steps that only the repetition has reached, or that differ only there.
// The transcripts and logs come from first, unless only next has a failure that is not excused.
func join(first, next *verdict.Result) *verdict.Result {
	out := *next
	if hasUnexcusedFailure(first) || !hasUnexcusedFailure(next) {
		out.Sides, out.Reason, out.Again = first.Sides, first.Reason, cmp.Or(first.Again, next.Again)
	}
	if first.End == outcome.Unconfirmed {
		out.End = first.End
	}
	out.Started, out.Duration = first.Started, first.Duration+next.Duration
	out.Grids, out.Singles = verdict.JoinGrids(first.Grids, next.Grids), slices.Concat(first.Singles, next.Singles)
	out.Steps, out.Causes, out.Trials = slices.Clone(first.Steps), slices.Clone(first.Causes), slices.Concat(first.Trials, next.Trials)
	for _, st := range next.Steps {
		switch old := stepAt(&out, st.Line); {
		case old == nil || st.Line == 0:
			out.Steps = append(out.Steps, st)
		case differsOnlyNow(old, &st):
			*old, out.Causes = st, slices.DeleteFunc(out.Causes, func(v verdict.Cause) bool { return v.Line == st.Line })
		case flaky(st.Outcome):
			mark(&out, observation{step: &st, ruled: st.Outcome})
			continue
		default:
			continue
		}
		for _, v := range next.Causes {
			if v.Line == st.Line && !slices.Contains(out.Causes, v) {
				out.Causes = append(out.Causes, v)
			}
		}
	}
	return &out
}

// missesSteps reports whether a case has steps that did not run because an earlier step failed or was excused.
func missesSteps(r *verdict.Result) bool {
	steps := r.Counts().Steps
	return steps[outcome.AfterFailure]+steps[outcome.AfterExcuse] > 0
}

// hasUnexcusedFailure reports whether a result has a failure that nothing excuses.
func hasUnexcusedFailure(r *verdict.Result) bool { return r.Counts().Has(outcome.Different) }

// stoppedByReference reports whether the repetitions could not get past a step on which the reference fails or varies. left holds the steps that
// still keep the rest of the case from being compared.
func stoppedByReference(res *verdict.Result, left []*verdict.Step) bool {
	if left == nil {
		return res.Ruling() != "" && missesSteps(res)
	}
	return res.End == "" && left[0].Verdict != verdict.Known
}

// endedByLastStep reports whether a run was ended by its last step, so that a repetition without that step could get further.
func endedByLastStep(r *verdict.Result) bool {
	if r.End != "" || r.NotRun || r.Unreached != "" { // the run is complete, or stopped for another reason
		return false
	}
	stops := slices.ContainsFunc(r.Causes, func(v verdict.Cause) bool { return v.Ends })
	return !stops && len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Verdict != verdict.Unknown
}

// differsOnlyNow reports whether the step st differs in a repetition, although old, the same step in the first run, passed or was noise.
func differsOnlyNow(old, st *verdict.Step) bool {
	return (old.Verdict == verdict.Pass || old.Outcome == outcome.Varies) && st.Differs()
}
