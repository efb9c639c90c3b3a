package verdict

import "github.com/slotdiff/slotdiff/harness/verdict/outcome"

// This file says how far a case has got, which decides whether a replay of it proves anything.

// StepsLeft returns the number of steps that the case did not get to, or that the harness could not run on the target.
func (r *Result) StepsLeft() int {
	left := r.Planned - r.Inapplicable
	for i := range r.Steps {
		if st := &r.Steps[i]; st.Line != 0 && st.Target.FaultKind() != FaultHarness { // line 0 is the final check, after the last step
			left--
		}
	}
	return max(0, left)
}

// PassesToEnd reports whether the case has run to its end, with no differences but accepted ones.
func (r *Result) PassesToEnd() bool {
	return r.Verdict == Pass || r.Verdict == Known && r.EndedEarly == ""
}

// LacksAnswers reports whether a step was not compared because no answer to it is recorded.
func (r *Result) LacksAnswers() bool { return r.Counts().Steps[outcome.Unrecorded] > 0 }
