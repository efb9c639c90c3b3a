package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// maxOrigins is for how many steps of a case two builds look for effects.
const maxOrigins = 4

// traceEffects finds the differences of a case that come from the same input as an earlier one, and sets their Origin. That changes no
// outcome. The case runs without the first step that differs, and then without the input before that step, which counts only if the
// step's own difference goes with it.
func (c *Case) traceEffects(ctx context.Context, res *verdict.Result) {
	var open []*verdict.Cause
	for i := range res.Causes {
		v := &res.Causes[i]
		if v.Kind == causekey.Divergence && v.Line > 0 && v.Cell.Call == "" && !v.Follows && v.Outcome == "" && (v.Known == "" || v.New) {
			open = append(open, v)
		}
	}
	slices.SortStableFunc(open, func(a, b *verdict.Cause) int { return cmp.Compare(a.Line, b.Line) })
	for n := 0; n < maxOrigins && len(open) > 0; n++ {
		first := open[0]
		open = slices.DeleteFunc(open, func(v *verdict.Cause) bool { return v.Line == first.Line || v.Key == first.Key })
		for _, before := range []bool{false, true} {
			if len(open) == 0 || ctx.Err() != nil {
				return
			}
			run := c.Pair.Omit(ctx, first.Line, before)
			if run == nil || before && !gone(run, first) {
				continue
			}
			open = slices.DeleteFunc(open, func(v *verdict.Cause) bool {
				if gone(run, v) {
					v.Origin = first.Line
				}
				return v.Origin != 0
			})
		}
	}
}

// gone reports whether a run has compared the step of a difference, and does not show it.
func gone(run *verdict.Result, v *verdict.Cause) bool {
	st := stepAt(run, v.Line)
	return st != nil && !st.Faulty() && st.Verdict != verdict.Skip && st.Verdict != verdict.Unknown && indexOf(run.Causes, *v) < 0
}
