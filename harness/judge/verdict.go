package judge

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file sets the verdicts that need no trial.

// Settle sets a result's verdict to the worst verdict of its steps: fail, then oracle-fault (a failure of the reference), unknown, and known
// (accepted). A case that fails because it could not run keeps its verdict.
func Settle(res *verdict.Result) {
	if res.FailsAsNotRun() {
		return
	}
	for _, v := range []verdict.Verdict{verdict.Fail, verdict.OracleFault, verdict.Unknown, verdict.Known} {
		at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Verdict == v })
		switch {
		case at < 0:
			continue
		case v != verdict.Known:
			standing := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Verdict == v && st.Outcome == "" })
			res.Verdict, res.Cause = v, Explain(&res.Steps[max(at, standing)])
		case !res.NotRun && len(res.Causes) > 0:
			res.Verdict, res.Cause = v, string(res.Causes[0].Known)
		}
		return
	}
	if res.Verdict != verdict.Skip {
		res.Verdict, res.Cause, res.Reason = verdict.Pass, "", ""
	}
}

// Accepted reports whether there is at least one cause, and a baseline or a flag accepts every one.
func Accepted(causes []verdict.Cause) bool {
	return len(causes) > 0 && !slices.ContainsFunc(causes, func(c verdict.Cause) bool { return c.Known == "" })
}

// Conclude sets the verdict of a result that no case has produced, such as a fuzzer's finding. Such a result has at most one step, and the outcome of
// that step decides. A result without a step passes only if its final state was compared and was equal.
func Conclude(res *verdict.Result, p outcome.Policy) {
	switch {
	case len(res.Steps) > 0:
		res.Verdict = verdictOf(res.Steps[0].Outcome, p)
		res.Steps[0].Verdict = res.Verdict
	case res.Unreached != "":
		res.Verdict = verdict.Skip
	case res.End == outcome.Equal:
		res.Verdict = verdict.Pass
	default:
		res.Verdict = verdict.Unknown
	}
}

func verdictOf(o outcome.Outcome, p outcome.Policy) verdict.Verdict {
	switch {
	case o == outcome.Equal:
		return verdict.Pass
	case p.Exit(o) == outcome.ExitOK:
		return verdict.Known
	case p.Exit(o) == outcome.ExitDifferent:
		return verdict.Fail
	}
	return verdict.Unknown
}

// Skip marks a case as skipped. why is the sentence for people, and reason the outcome of the steps that did not run. The result keeps its causes,
// which say what the target lacks.
func Skip(res *verdict.Result, why string, reason outcome.Outcome) {
	res.Verdict, res.Cause, res.Unreached = verdict.Skip, why, reason
}

// Dismiss turns a failed result into a skip, and drops its causes. It is for an input that should not have run, for example because a baseline skips
// it.
func Dismiss(res *verdict.Result, why string) {
	res.Verdict, res.Cause, res.Reason, res.Causes = verdict.Skip, why, "", nil
}

// Discard makes a result inconclusive, because the harness itself may have caused the difference in its final state.
func Discard(res *verdict.Result) { res.Verdict, res.End = verdict.Unknown, outcome.Harness }

// CutShort rules on a run of two builds that was interrupted. It drops the last step, whose answers may come from the interruption.
func CutShort(res *verdict.Result) {
	res.Steps = res.Steps[:max(0, len(res.Steps)-1)]
	res.NotRun, res.Unreached, res.Verdict = false, outcome.Stopped, verdict.Pass
	Settle(res)
}

// Isolate returns a copy of res that ends with the step at the given index, and in which only that step fails.
func Isolate(res *verdict.Result, at int) *verdict.Result {
	out := *res
	out.Steps, out.Singles, out.Verdict = slices.Clone(res.Steps[:at+1]), nil, verdict.Fail
	for i := range at {
		out.Steps[i].Verdict = verdict.Pass
	}
	st := &out.Steps[at]
	out.Causes = slices.DeleteFunc(slices.Clone(res.Causes), func(v verdict.Cause) bool { return v.Line != st.Line })
	if st.Verdict == verdict.Unknown && !slices.Equal(st.Oracle.Given(), st.Target.Given()) { // the difference was not confirmed by reruns
		st.Verdict = verdict.Fail
	}
	return &out
}

// WithLater adds later differences to the result of a failed case. first ended at its first difference, and whole is a second run that went on past
// it. Steps of whole that could not run, or that the judge has excused, are left out. If whole does not show every cause of first, WithLater returns
// first unchanged.
func WithLater(first, whole *verdict.Result) *verdict.Result {
	out := *first
	out.Steps, out.Causes, out.Sides = nil, nil, whole.Sides
	for _, step := range whole.Steps {
		own := slices.DeleteFunc(slices.Clone(whole.Causes), func(v verdict.Cause) bool { return v.Line != step.Line || step.Verdict == verdict.Pass })
		switch {
		case step.Verdict == verdict.Pass:
		case len(own) == 0: // the step could not run
			continue
		case step.Outcome != "": // the judge has excused it
			continue
		case step.Verdict == verdict.OracleFault: // it says nothing about the target
			continue
		}
		for _, v := range own {
			if v.New {
				v.Known, v.New, v.Varies, step.Verdict = "", false, false, verdict.Fail
			}
			out.Causes = append(out.Causes, v)
		}
		out.Steps = append(out.Steps, step)
	}
	for _, v := range first.Causes {
		if !slices.ContainsFunc(out.Causes, func(o verdict.Cause) bool { return o.Key == v.Key && o.Line == v.Line && o.Known == v.Known }) {
			return first
		}
	}
	return &out
}
