package judge

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/breakpoints"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Only the target has breakpoints on its changed lines, so a failure that they cause would look like a new one.

// CausedByBreakpoints returns the trial of a failure that shows only with breakpoints. ok is false for any other observation, which is still to be tried.
func CausedByBreakpoints(ctx context.Context, in Input, o Observation) (_ Trial, ok bool) {
	want := o.Seen.Target.Failure
	shows := func(ctx context.Context) bool {
		got := in.Rerun(ctx).Target
		return got.Failure == want || got.Unfinished // a fuzzer may notice one death in several ways
	}
	if !in.Pools(o) || !breakpoints.In(ctx).Cause(ctx, string(want), shows) {
		return Trial{}, false
	}
	Enter(in.Register, want, outcome.Breakpoints)
	o.Duty = BearBreakpoints
	return AsSeen(o), true
}

// failsForBreakpoints reports whether the target has a failure in a run that shows only with breakpoints. Later runs then have none.
func (c *Case) failsForBreakpoints(ctx context.Context, r *verdict.Result) bool {
	for _, f := range failures(r, verdict.Target) {
		shows := func(ctx context.Context) bool { return find(c.Rerun(ctx), verdict.Target, f.Failure).step != nil }
		if breakpoints.In(ctx).Cause(ctx, string(f.Failure), shows) {
			Enter(c.Register, f.Failure, outcome.Breakpoints)
			return true
		}
	}
	return false
}
