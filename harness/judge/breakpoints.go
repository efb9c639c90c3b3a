package judge

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Only the target has breakpoints on its changed lines, so a failure that the breakpoints cause would look like a new bug of the target.

// CausedByBreakpoints reruns the input of a failure with and without breakpoints. If the failure shows only with them, it returns a trial that
// blames nobody. Otherwise ok is false, and the caller must judge the failure as usual.
func CausedByBreakpoints(ctx context.Context, in Input, o Observation) (_ Trial, ok bool) {
	want := o.Seen.Target.Failure
	shows := func(ctx context.Context) bool {
		got := in.Rerun(ctx).Target
		return got.Failure == want || got.Unfinished // a fuzzer may notice one death in several ways
	}
	if !in.Pools(o) || !in.Register.Target.Breakpoints.Cause(ctx, string(want), shows) {
		return Trial{}, false
	}
	Enter(in.Register, want, outcome.Breakpoints)
	o.Duty = BearBreakpoints
	return AsSeen(o), true
}

// failsForBreakpoints reports whether the run r has a failure of the target that shows only with breakpoints. If so, later servers get no breakpoints.
func (c *Case) failsForBreakpoints(ctx context.Context, r *verdict.Result) bool {
	for _, f := range failures(r, verdict.Target) {
		shows := func(ctx context.Context) bool { return find(c.Rerun(ctx), verdict.Target, f.Failure).step != nil }
		if c.Register.Target.Breakpoints.Cause(ctx, string(f.Failure), shows) {
			Enter(c.Register, f.Failure, outcome.Breakpoints)
			return true
		}
	}
	return false
}
