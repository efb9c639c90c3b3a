package judge

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// A ruling covers one step. If that step has kept two builds from comparing the rest of a case, the case is repeated without it.

// decideRest repeats a case until nothing is left of it, and returns its result with what the repetitions add.
func (c *Case) decideRest(ctx context.Context, res *verdict.Result) *verdict.Result {
	var alone []*verdict.Result
	for last := res; ctx.Err() == nil; {
		alone = append(alone, c.targets.results...)
		var next *Case
		if c.unmasked {
			next = c.Pair.Masked(c.learned)
		} else if next = c.Pair.Without(obstacles(last)); next == nil {
			break
		}
		next.learned = maps.Clone(c.learned)
		next.Retries, next.Parallel, next.Confirmed, next.failed, next.repeated = c.Retries, c.Parallel, c.Confirmed, c.failed, true
		if c, last = next, next.decide(ctx, next.Rerun(ctx)); ctx.Err() == nil {
			res = join(fixedAfterAll(res, last), last)
			c.Pair.Settle(res)
		}
	}
	left := obstacles(res)
	switch {
	case c.failed && res.End == outcome.AfterExcuse:
		res.End = outcome.AfterFailure
	case c.failed:
	case left != nil && res.End == "" && left[0].Verdict != verdict.Known, left == nil && res.Ruling() != "" && missesSteps(res):
		res.Unreached = outcome.ReferenceStops
	case left == nil: // a failure that has gone with a step needs that step, on which the reference fails in another way
		for _, r := range alone {
			for _, f := range failures(r, verdict.Target) {
				if !f.fault.Timing && find(res, verdict.Target, f.signature).step == nil && find(res, verdict.Oracle, f.signature).step == nil {
					return r
				}
			}
		}
	}
	return res
}

// learn reports whether the answers of one of two builds vary at a step that has no mask yet. If so, the case is to be repeated with one.
func (c *Case) learn(line int) bool {
	var answers [][]string
	for _, r := range slices.Concat(c.reruns.all(), c.references.all()) {
		if st := stepAt(r, line); st != nil && st.Oracle.Given() != nil {
			answers = append(answers, st.Oracle.Given())
		}
	}
	if c.Pair == nil || c.learned[line] != nil || !noise.Varies(answers) {
		return false
	}
	if c.learned == nil {
		c.learned = map[int]noise.Mask{}
	}
	c.learned[line], c.unmasked = c.Pair.Learn(line, answers), true
	return true
}

// obstacles returns the step that has ended a run, or else the excused differences because of which its final state was not judged.
func obstacles(r *verdict.Result) (out []*verdict.Step) {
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
	stops := slices.ContainsFunc(r.Causes, func(v verdict.Cause) bool { return v.Ends })
	if r.End != "" || r.NotRun || r.Unreached != "" || stops || len(r.Steps) == 0 || r.Steps[len(r.Steps)-1].Verdict == verdict.Unknown {
		return out
	}
	return []*verdict.Step{&r.Steps[len(r.Steps)-1]}
}

// fixedAfterAll corrects a result in which a failure of the reference was called inherited because the target, alone, failed like that
// later. The repetition has shown that to be a new failure.
func fixedAfterAll(res, next *verdict.Result) *verdict.Result {
	for _, f := range failures(res, verdict.Oracle) {
		if own := find(next, verdict.Target, f.signature).step; own != nil && own.Outcome == "" && f.step.Target.Given() != nil {
			f.step.Outcome = outcome.Fixed
			nameRuling(res, f.step)
		}
	}
	return res
}

// nameRuling marks the causes of a failure that is inherited or fixed, so that they stay apart from those that stand.
func nameRuling(res *verdict.Result, st *verdict.Step) {
	for i := range res.Causes {
		if v := &res.Causes[i]; v.Line == st.Line && v.Kind != causekey.Divergence && (st.Outcome.IsInherited() || st.Outcome.IsFixed()) {
			v.Known, v.Outcome = string(st.Outcome), st.Outcome
		}
	}
}

// join returns a result with the steps that only its repetition got to, or in which only that has failed. The evidence is that of the
// first one to fail.
func join(first, next *verdict.Result) *verdict.Result {
	out := *next
	if stands(first) || !stands(next) {
		out.Sides, out.Reason, out.Again = first.Sides, first.Reason, cmp.Or(first.Again, next.Again)
	}
	out.Started, out.Duration = first.Started, first.Duration+next.Duration
	out.Grids, out.Singles = verdict.JoinGrids(first.Grids, next.Grids), slices.Concat(first.Singles, next.Singles)
	out.Steps, out.Causes = slices.Clone(first.Steps), slices.Clone(first.Causes)
	for _, st := range next.Steps {
		switch old := stepAt(&out, st.Line); {
		case old == nil || st.Line == 0:
			out.Steps = append(out.Steps, st)
		case (old.Verdict == verdict.Pass || old.Outcome == outcome.Varies) && (st.Verdict == verdict.Fail || st.Verdict == verdict.Known):
			*old, out.Causes = st, slices.DeleteFunc(out.Causes, func(v verdict.Cause) bool { return v.Line == st.Line })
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

// missesSteps reports whether a case has steps that did not run, for no reason of their own.
func missesSteps(r *verdict.Result) bool {
	steps := r.Counts().Steps
	return steps[outcome.AfterFailure]+steps[outcome.AfterExcuse] > 0
}

// stands reports whether a result has a failure that nothing excuses.
func stands(r *verdict.Result) bool { return r.Counts().Has(outcome.Different) }
