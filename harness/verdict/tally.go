package verdict

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Counts returns the outcome of every planned step, of the final state, and of the facts that were read for it.
func (r *Result) Counts() (c outcome.Counts) {
	end, explained := r.End, false
	for i := range r.Steps {
		st := &r.Steps[i]
		explained = explained || st.Verdict == r.Verdict
		if st.Line == 0 {
			end = r.OutcomeOf(st)
		} else {
			c.Steps.Add(r.OutcomeOf(st), 1)
		}
	}
	c.Steps.Add(outcome.Unavailable, r.Inapplicable)
	c.Steps.Add(r.rest(), max(0, r.Planned-c.Steps.Total()))
	switch {
	case r.Verdict == Skip:
		end = r.rest()
	case !explained && r.Verdict != Pass && r.Verdict != Known && end == "":
		end = r.Verdict.Outcome()
	}
	c.Ends.Add(cmp.Or(end, r.rest()), 1)
	c.Facts.Merge(r.Facts)
	return c
}

// Outcome is what a verdict says when nothing more is known, as in a stored summary without outcomes.
func (v Verdict) Outcome() outcome.Outcome {
	return map[Verdict]outcome.Outcome{
		Pass: outcome.Equal, Known: outcome.Accepted, Skip: outcome.Skipped,
		Fail: outcome.Different, Unknown: outcome.Harness, OracleFault: outcome.ReferenceFails,
	}[v]
}

// rest returns the outcome of what the case did not get to.
func (r *Result) rest() outcome.Outcome {
	switch {
	case r.FailsAsNotRun():
		return outcome.TargetLacks
	case r.NotRun:
		return outcome.AcceptedLack
	case r.Unreached != "":
		return r.Unreached
	case r.Verdict == Skip:
		return outcome.Skipped
	case r.Verdict == Pass || r.Verdict == Known:
		return outcome.AfterExcuse
	}
	return outcome.AfterFailure
}

// OutcomeOf returns what became of a step of the result.
func (r *Result) OutcomeOf(st *Step) outcome.Outcome {
	switch {
	case st.Outcome != "":
		return st.Outcome
	case st.Verdict == Pass && st.masked():
		return outcome.Masked
	case st.Verdict == Skip, st.Verdict == Unknown && r.Verdict == Skip:
		return r.rest()
	case st.Verdict == Unknown && !st.Faulty():
		return outcome.ReferenceDeparts
	case st.Verdict == Fail || st.Verdict == Known:
		return r.outcomeOfCauses(st)
	}
	return cmp.Or(st.Verdict, Pass).Outcome()
}

// masked reports whether the answers needed a mask to be equal. A recording is stored with its masks applied.
func (s *Step) masked() bool {
	return s.Target != nil && len(s.Target.Masks) > 0 && (s.Oracle == nil || !slices.Equal(s.Oracle.Raw, s.Target.Raw))
}

// outcomeOfCauses is [Result.OutcomeOf] for a step in which the target differs.
func (r *Result) outcomeOfCauses(st *Step) (o outcome.Outcome) {
	for _, c := range r.Causes {
		switch {
		case c.Line != st.Line:
		case c.Known == "" && c.Outcome == "" && r.Verdict != Known:
			return outcome.Different
		case o == "" || c.Outcome.Rule().Exit > o.Rule().Exit && c.Outcome != "":
			o = cmp.Or(c.Outcome, outcome.Accepted)
		}
	}
	switch {
	case o != "":
		return o
	case st.Verdict == Known: // an earlier difference has derailed it
		return r.rest()
	case r.Verdict == Known:
		return outcome.Accepted
	}
	return outcome.Different
}

// Ruling returns the outcome by which the case is inherited or fixed, or "" if it is neither.
func (r *Result) Ruling() outcome.Outcome {
	for i := range r.Steps {
		if o := r.OutcomeOf(&r.Steps[i]); o.IsInherited() || o.IsFixed() {
			return o
		}
	}
	return ""
}
