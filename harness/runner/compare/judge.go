package compare

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Check sets the verdict of a step, and the verdict of the case if the step decides that too. Unlike [Judge.Step], Check also takes a step that the
// case does not contain, and does not add the step to the result.
func (j *Judge) Check(step *verdict.Step) {
	step.Verdict = judgeStep(step)
	answersDiffer := step.Verdict == verdict.Fail && !step.Faulty()
	referenceDeparts := step.Oracle != nil && !slices.Equal(step.Oracle.Lines, step.Want)
	if j.cfg.Explore && answersDiffer && referenceDeparts {
		step.Verdict = verdict.Unknown // the reference did not meet the condition of a wait or hold
	}
	switch {
	case step.Verdict == verdict.Fail, step.Verdict == verdict.Skip, step.Faulty():
		j.over = true
	case j.cfg.Explore && step.Verdict == verdict.Unknown: // the later steps have no recorded answers to go by
		j.over = true
	}
	if j.cfg.Causes != nil {
		j.accept(step)
	}
	if step.Verdict == verdict.Pass {
		return
	}
	before := j.res.Verdict
	if before == verdict.Fail && !fatal(step) { // the case has only gone on after its failure; see [Judge.carryOn]
		return
	}
	if overrides(step.Verdict, before) {
		j.res.Verdict = step.Verdict
		j.res.Cause = judge.Explain(step)
		if step.Verdict == verdict.Skip {
			j.res.Unreached = j.lacks(step)
		}
		if step.Verdict == verdict.Known {
			j.res.Cause = string(j.res.Causes[0].Known) // all causes so far are accepted
		}
	}
}

// accept marks a step as known if all its differences are accepted, and lets the case continue. A crash or hang of the target and a failure of the
// reference are never accepted; nameFaults names them once the servers' logs are available.
func (j *Judge) accept(step *verdict.Step) {
	if fatal(step) || step.Verdict != verdict.Fail && step.Verdict != verdict.Unknown {
		return
	}
	if j.res.Verdict == verdict.Known || j.res.Verdict == verdict.Fail {
		if why := derailed(step); why != "" {
			j.end(step, why)
			return
		}
	}
	if step.Verdict == verdict.Unknown {
		return
	}
	causes := j.cfg.Causes(j.c.Case, j.res, step)
	if judge.Accepted(causes) && step.Faulty() && !j.recordings.failsToo() { // an accepted invariant violation must not hide a different answer
		answers := *step
		target := *step.Target
		target.Fault, answers.Target = nil, &target
		if answers.Verdict = judgeStep(&answers); answers.Verdict == verdict.Fail {
			causes = append(causes, j.cfg.Causes(j.c.Case, j.res, &answers)...)
		}
	}
	j.acceptDefended(step, causes)
	j.res.Causes = append(j.res.Causes, causes...)
	if !judge.Accepted(causes) {
		return
	}
	step.Verdict, j.over = verdict.Known, false
	if i := slices.IndexFunc(causes, func(c verdict.Cause) bool { return c.Ends }); i >= 0 {
		j.end(step, string(causes[i].Known))
	}
}

// end ends the case at a step after which there is nothing more to learn.
func (j *Judge) end(step *verdict.Step, why string) {
	step.Verdict, j.over = verdict.Known, true
	if step.Line > 0 && j.res.Verdict != verdict.Fail { // line 0 is the final check, after the last step
		j.res.EndedEarly = fmt.Sprintf("line %d: %s", step.Line, why)
	}
}

// derailed explains why a step is meaningless after an accepted difference, or returns "" if it is not. The target may lack a node or a link, or the
// reference may have diverged from the recording while it waited for the target.
func derailed(step *verdict.Step) string {
	o, t := step.Oracle, step.Target
	switch {
	case o.FaultKind() != "":
		return ""
	case t.FaultKind() == verdict.FaultHarness:
		first, _, _ := strings.Cut(t.Fault.Detail, "\n")
		return "the target cannot run this step after an accepted difference: " + first
	case t != nil && t.Fault != nil: // an invariant violation
		return ""
	case o != nil && !slices.Equal(o.Lines, step.Want):
		return "the reference no longer matches the recording after an accepted difference"
	}
	return ""
}

// nameFaults adds to the result the causes of the steps that [Judge.accept] skips: those in which the target crashed or hung, and those in which
// the reference failed.
func (j *Judge) nameFaults() {
	if j.cfg.Causes == nil {
		return
	}
	for i := range j.res.Steps {
		step := &j.res.Steps[i]
		if step.Verdict != verdict.OracleFault && !(step.Verdict == verdict.Fail && fatal(step)) {
			continue
		}
		for _, c := range j.cfg.Causes(j.c.Case, j.res, step) {
			if step.Verdict == verdict.Fail {
				c.Known = ""
			}
			j.res.Causes = append(j.res.Causes, c)
		}
	}
}

// overrides reports whether the verdict of a step replaces the one that its case had before.
func overrides(step, before verdict.Verdict) bool {
	switch step {
	case verdict.Known:
		return before == verdict.Pass
	case verdict.Unknown:
		return before == verdict.Pass || before == verdict.Known
	}
	return true // any other verdict ends the case
}

// fatal reports whether the target crashed or hung.
func fatal(step *verdict.Step) bool {
	kind := step.Target.FaultKind()
	return kind == verdict.FaultCrash || kind == verdict.FaultHang
}

// judgeStep compares the reference, the target and the recording. The reference is right unless the other two agree against it. A failure of the
// reference has its own verdict and never counts against the target.
func judgeStep(step *verdict.Step) verdict.Verdict {
	o, t := step.Oracle, step.Target
	switch {
	case o.FaultKind() == verdict.FaultHarness:
		return verdict.Unknown
	case o.ServerFailed():
		return verdict.OracleFault
	case t.ServerFailed():
		return verdict.Fail
	case judge.Lacking(step) != "" && !matchesRecording(step):
		return verdict.Skip
	case t.FaultKind() == verdict.FaultHarness:
		return verdict.Unknown
	}
	targetDeparts := t != nil && !slices.Equal(t.Lines, step.Want)
	switch {
	case targetDeparts && o == nil: // the recording is the reference
		return verdict.Fail
	case targetDeparts && !slices.Equal(o.Lines, t.Lines): // neither of the others agrees with the target
		return verdict.Fail
	case o != nil && !slices.Equal(o.Lines, step.Want): // the reference departs from its own recording
		return verdict.Unknown
	}
	return verdict.Pass
}

// lacks returns the outcome of a step that a side cannot run.
func (j *Judge) lacks(step *verdict.Step) outcome.Outcome {
	if j.cfg.Foreign && step.Oracle != nil && step.Oracle.Lacks != "" {
		return outcome.ReferenceLacks
	}
	return outcome.Unavailable
}

// matchesRecording reports whether every side gave the recorded answer.
func matchesRecording(step *verdict.Step) bool {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && !slices.Equal(a.Lines, step.Want) {
			return false
		}
	}
	return true
}
