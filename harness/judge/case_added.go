package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// withoutAdded handles a case in which --allow-additions has accepted a step, such as a new command, and another step differs. The new command may
// have changed the target's state, so the other difference proves nothing yet. withoutAdded reruns the case without the accepted steps, and rules on
// that run. It returns nil for any other case.
func (c *Case) withoutAdded(ctx context.Context, first *verdict.Result) *verdict.Result {
	var steps []*verdict.Step
	var causes []verdict.Cause
	for _, v := range first.Causes {
		if st := stepAt(first, v.Line); isAllowedInput(&v) && st != nil && st.Verdict == verdict.Known {
			steps, causes = append(steps, st), append(causes, v)
		}
	}
	if c.Pair == nil || steps == nil || !onlyDiffers(first) {
		return nil
	}
	steps = slices.Compact(steps)
	next := c.Pair.Without(steps)
	if next == nil {
		return nil
	}
	res := c.copySettingsTo(next).Decide(ctx, next.Rerun(ctx))
	for _, st := range steps {
		if stepAt(res, st.Line) == nil {
			res.Steps = append(res.Steps, *st)
		}
	}
	slices.SortStableFunc(res.Steps, func(a, b verdict.Step) int { return StepOf(&a) - StepOf(&b) })
	res.Causes, res.Reason = append(causes, res.Causes...), cmp.Or(res.Reason, first.Reason)
	Settle(res)
	return res
}

// isAllowedInput reports whether a cause is a whole step that only the target knows, and that --allow-additions lets pass.
func isAllowedInput(v *verdict.Cause) bool {
	return v.Outcome == outcome.Added && v.AddedInput && v.Cell.Call == ""
}

// onlyDiffers reports whether a run fails only because of different answers, with no failure of the target's servers.
func onlyDiffers(r *verdict.Result) bool {
	return r.Verdict == verdict.Fail && failures(r, verdict.Target) == nil
}
