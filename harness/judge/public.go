package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Public reports whether a failure of the target with the outcome o may be shown in a public log. That is safe only if the failure is new in the
// target, or if a baseline accepts it and so has published it already. Any other failure may be in a released build, and so be a vulnerability.
// onReference says that the reference has failed too, on the same input or with the same signature.
func Public(o outcome.Outcome, reference refkind.Kind, onReference bool) bool {
	if onReference {
		return false
	}
	if o == outcome.Accepted {
		return true
	}
	ofTarget := o == outcome.Different || o == outcome.VirtualOnly
	return ofTarget && reference.IsLive() // only a live reference can show that the failure is new
}

// Private returns the line numbers of the steps of a case whose failures must stay out of a public log ([Public]). Line 0 stands for the checks
// at the end of the case.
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
