package judge

import (
	"cmp"
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// maxOrigins limits how many differing steps of a case [Case.traceEffects] examines for effects on later steps.
const maxOrigins = 4

// traceEffects finds the differences of a case that only follow from an earlier one, and sets their Origin, so that reports can group them. For
// example, if a SET stores another value, the later GET differs too. No outcome changes. The case is first rerun without the first differing step and
// the other differing steps of the same command; a difference that disappears is an effect. The case is then rerun without the input before that step,
// which counts only if the step's own difference disappears too. A cell of a sheet uses its own keys, so it is never an effect of an earlier step.
func (c *Case) traceEffects(ctx context.Context, res *verdict.Result) {
	var open []*verdict.Cause
	for i := range res.Causes {
		v := &res.Causes[i]
		if isUnexplainedAnswer(v) {
			open = append(open, v)
		}
	}
	slices.SortStableFunc(open, func(a, b *verdict.Cause) int { return cmp.Compare(a.Line, b.Line) })
	noCell := func(v *verdict.Cause) bool { return v.Cell.Call == "" }
	for n := 0; n < maxOrigins && len(open) > 0; n++ {
		first := open[0]
		var lines []int
		for _, v := range open {
			if v.Subject == first.Subject {
				lines = append(lines, v.Line)
			}
		}
		open = slices.DeleteFunc(open, func(v *verdict.Cause) bool { return v.Line == first.Line || v.Key == first.Key })
		for _, before := range []bool{false, true} {
			if !slices.ContainsFunc(open, noCell) || ctx.Err() != nil {
				return
			}
			if before && !noCell(first) {
				break
			}
			run := c.Pair.Omit(ctx, lines, before)
			if run == nil || before && !gone(run, first) {
				continue
			}
			open = slices.DeleteFunc(open, func(v *verdict.Cause) bool {
				if noCell(v) && gone(run, v) {
					if v.Origin = first.Line; first.AddedInput && !before {
						v.Added = cmp.Or(v.Added, first.Added)
					}
				}
				return v.Origin != 0
			})
		}
	}
}

// gone reports whether the difference v has disappeared in a run: its step was compared, and no longer has that cause.
func gone(run *verdict.Result, v *verdict.Cause) bool {
	st := stepAt(run, v.Line)
	if st == nil || st.Faulty() {
		return false
	}
	compared := st.Verdict != verdict.Skip && st.Verdict != verdict.Unknown
	return compared && indexOf(run.Causes, *v) < 0
}

// isUnexplainedAnswer reports whether a cause is a different answer in a step that nothing explains yet: no ruling, no baseline entry and no earlier
// step.
func isUnexplainedAnswer(v *verdict.Cause) bool {
	accepted := v.Known != "" && !v.New
	explained := v.Follows || v.Outcome != "" || accepted
	return v.Kind == causekey.Divergence && v.Line > 0 && !explained
}
