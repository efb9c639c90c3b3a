package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// Public reports whether a failure of the target may be published. Any other may be in a released build, and so be a vulnerability.
// onReference says that the reference has a row for its input or its signature. What a baseline accepts is published there already.
func Public(o outcome.Outcome, reference refkind.Kind, onReference bool) bool {
	ofTarget := o == outcome.Different || o == outcome.VirtualOnly
	return !onReference && (ofTarget && reference.IsLive() || o == outcome.Accepted)
}

// Private returns the lines of a case whose failures are not [Public]. Zero stands for its end.
func Private(r register.Register, res *verdict.Result, reference refkind.Kind) (lines []int) {
	if NotPassed(res) || res.Verdict == verdict.Known { // in a mixed cluster, only the register says whose server has failed
		for _, row := range r.Reference.On(res.Case) {
			if st := stepAt(res, row.Step); st != nil && st.Verdict != verdict.Pass {
				lines = append(lines, row.Step)
			}
		}
	}
	for i := range res.Steps {
		st := &res.Steps[i]
		if s := SignatureOf(res, st, verdict.Target); s != "" && !Public(res.OutcomeOf(st), reference, r.Reference.Has(s)) {
			lines = append(lines, st.Line)
		}
	}
	for _, t := range res.Trials {
		lines = append(lines, t.UnprovenAt...)
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
