package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// minStableRuns is the number of runs that must show a new difference before its value counts as stable.
const minStableRuns = 2

// confirmNew confirms the differences that a baseline update is about to write. It returns the run that got furthest, because a flaky set-up may
// have cut another one short. Every difference that was confirmed in any run is among its causes.
func (c *Case) confirmNew(ctx context.Context, res *verdict.Result) *verdict.Result {
	if !slices.ContainsFunc(res.Causes, func(v verdict.Cause) bool { return v.New }) && res.Flaky() == "" {
		return res
	}
	defer func(retries int) { c.Retries = retries }(c.Retries)
	c.Retries = max(c.Retries, roundSize)
	var confirmed []verdict.Cause
	var dropped []observation
	for next := 0; next < len(c.reruns.results); { // the list grows, because a trial appends its reruns
		run := c.reruns.results[next]
		next++
		for j := 0; j < len(run.Causes); j++ {
			v := &run.Causes[j]
			if !v.New || indexOf(confirmed, *v) >= 0 {
				continue
			}
			masks := len(c.masks)
			shows := func(r *verdict.Result) bool { return indexOf(r.Causes, *v) >= 0 }
			o := observation{run: run, step: stepAt(run, v.Line)}
			// A difference that reproduces at once needs no more proof, because the user reviews the baseline. A missing feature has no step to
			// rerun.
			again := func(r *verdict.Result) bool {
				return shows(r) && (c.Pair == nil || slices.Equal(stepAt(r, v.Line).Want, o.step.Want))
			}
			hasStep := o.step != nil && len(run.Steps) > 0
			if hasStep && c.retry(ctx, o, 1, again).Ruling != Confirmed && !c.mayBeRightByChance(v) {
				o.ruled, o.tally = c.ruleOnAnswer(ctx, o, shows)
			}
			if len(c.masks) > masks { // masking the noise has changed the step's causes
				j, confirmed = -1, slices.DeleteFunc(confirmed, func(old verdict.Cause) bool { return old.Line == o.step.Line })
				continue
			}
			if o.ruled == "" {
				confirmed = append(confirmed, *v)
				continue
			}
			v.New, v.Outcome, v.Known, dropped = false, o.ruled, "new, but it did not reproduce and is not written", append(dropped, o)
		}
	}
	if best := c.reruns.furthest(); supersedes(best, res) {
		res = best
	}
	for _, v := range confirmed {
		seen := 0
		for _, r := range c.reruns.results {
			if at := indexOf(r.Causes, v); at >= 0 {
				v.Varies, seen = v.Varies || r.Causes[at].Value != v.Value, seen+1
			}
		}
		v.Varies = v.Varies || seen < minStableRuns
		if at := indexOf(res.Causes, v); at >= 0 {
			res.Causes[at].Varies = v.Varies
		} else {
			res.Causes = append(res.Causes, v)
		}
	}
	for _, o := range dropped {
		if mark(res, o); o.run != res && res.Flaky() == "" && flaky(o.ruled) {
			res.Again = o.tally.Retries(o.run)
		}
	}
	return res
}

// mayBeRightByChance reports whether a difference from a trusted or recorded reference is written to the baseline even if it does not reproduce.
// That holds for a reply in another order: a target that answers in random order often hits the right one by chance.
func (c *Case) mayBeRightByChance(v *verdict.Cause) bool { return v.Reordered && c.Pair == nil }

// indexOf returns the index of the cause that is the same difference as v, in the same step, or -1. The values in the answers may differ.
func indexOf(causes []verdict.Cause, v verdict.Cause) int {
	return slices.IndexFunc(causes, func(o verdict.Cause) bool {
		return cmp.Or(o.Exact, o.Key) == cmp.Or(v.Exact, v.Key) && o.Step == v.Step && o.Line == v.Line
	})
}

// supersedes reports whether the rerun best should replace res: both pass, res is not flaky, and best has run more steps.
func supersedes(best, res *verdict.Result) bool {
	clean := !NotPassed(res) && res.Flaky() == ""
	return clean && !NotPassed(best) && len(best.Steps) > len(res.Steps)
}
