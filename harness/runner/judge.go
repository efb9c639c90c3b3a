package runner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// judge gives a step its verdict, and the case its own where the step decides it.
func (r *run) judge(step *verdict.Step) {
	step.Verdict = judgeStep(step)
	if r.cfg.Explore && step.Verdict == verdict.Fail && !step.Faulty() && step.Oracle != nil && !slices.Equal(step.Oracle.Lines, step.Want) {
		step.Verdict = verdict.Unknown // the condition of a wait or hold that the oracle does not come to
	}
	r.over = r.over || step.Verdict == verdict.Fail || step.Verdict == verdict.Skip || step.Faulty() || r.cfg.Explore && step.Verdict == verdict.Unknown
	if r.cfg.Causes != nil {
		r.accept(step)
	}
	if step.Verdict == verdict.Pass {
		return
	}
	// What ends a case counts more than what came before it, and what says nothing more than what is known.
	before := r.res.Verdict
	if before == verdict.Pass || step.Verdict != verdict.Unknown && step.Verdict != verdict.Known || before == verdict.Known && step.Verdict == verdict.Unknown {
		r.res.Verdict = step.Verdict
		r.res.Cause = cause(step)
		if step.Verdict == verdict.Known {
			r.res.Cause = r.res.Causes[0].Known // nothing else has come so far
		}
	}
}

// accept makes a step known of which every difference is, and lets the case go on. Faults of the oracle, crashes and hangs
// are named once the logs of the servers are there; nothing accepts them.
func (r *run) accept(step *verdict.Step) {
	if deadly(step) || step.Verdict != verdict.Fail && step.Verdict != verdict.Unknown {
		return
	}
	if r.res.Verdict == verdict.Known {
		if why := adrift(step); why != "" {
			r.end(step, why)
			return
		}
	}
	if step.Verdict == verdict.Unknown {
		return
	}
	causes := r.cfg.Causes(r.c, r.res, step)
	if known(causes) && step.Faulty() { // a broken invariant, which must not hide another answer
		answers := *step
		target := *step.Target
		target.Fault, answers.Target = nil, &target
		if answers.Verdict = judgeStep(&answers); answers.Verdict == verdict.Fail {
			causes = append(causes, r.cfg.Causes(r.c, r.res, &answers)...)
		}
	}
	r.back(step, causes)
	r.res.Causes = append(r.res.Causes, causes...)
	if !known(causes) {
		return
	}
	step.Verdict, r.over = verdict.Known, false
	if i := slices.IndexFunc(causes, func(c verdict.Cause) bool { return c.Ends }); i >= 0 {
		r.end(step, causes[i].Known)
	}
}

// end ends the case with a step behind which there is nothing to see.
func (r *run) end(step *verdict.Step, why string) {
	step.Verdict, r.over = verdict.Known, true
	if step.Line > 0 { // else the case is through
		r.res.EndedEarly = fmt.Sprintf("line %d: %s", step.Line, why)
	}
}

// known reports whether there are causes and each is known.
func known(causes []verdict.Cause) bool {
	return len(causes) > 0 && !slices.ContainsFunc(causes, func(c verdict.Cause) bool { return c.Known == "" })
}

// adrift says why a step says nothing after a known difference; empty if that has nothing to do with it. A node is not there
// on the target, or a link is closed; or the oracle, which had to wait for the target, is no longer where the recording is.
func adrift(step *verdict.Step) string {
	o, t := step.Oracle, step.Target
	switch {
	case o != nil && o.Fault != nil:
		return ""
	case t != nil && t.Fault != nil && t.Fault.Kind == verdict.FaultHarness:
		first, _, _ := strings.Cut(t.Fault.Detail, "\n")
		return "after what is known the target cannot play it: " + first
	case t != nil && t.Fault != nil: // a broken invariant
		return ""
	case o != nil && !slices.Equal(o.Lines, step.Want):
		return "after what is known the oracle is not where the recording is"
	}
	return ""
}

// nameFaults names what [run.accept] had to leave.
func (r *run) nameFaults() {
	if r.cfg.Causes == nil {
		return
	}
	for i := range r.res.Steps {
		step := &r.res.Steps[i]
		if step.Verdict != verdict.OracleFault && !(step.Verdict == verdict.Fail && deadly(step)) {
			continue
		}
		for _, c := range r.cfg.Causes(r.c, r.res, step) {
			if step.Verdict == verdict.Fail {
				c.Known = ""
			}
			r.res.Causes = append(r.res.Causes, c)
		}
	}
}

// deadly reports whether the target has crashed or hangs.
func deadly(step *verdict.Step) bool {
	t := step.Target
	return t != nil && t.Fault != nil && (t.Fault.Kind == verdict.FaultCrash || t.Fault.Kind == verdict.FaultHang)
}

// judgeStep compares the witnesses of a step. The oracle is right unless the target and the recording agree against it;
// a broken oracle is a verdict of its own, and never the target's divergence.
func judgeStep(step *verdict.Step) verdict.Verdict {
	o, t := step.Oracle, step.Target
	switch {
	case o != nil && o.Fault != nil && o.Fault.Kind == verdict.FaultHarness:
		return verdict.Unknown
	case o != nil && o.Fault != nil:
		return verdict.OracleFault
	case t != nil && t.Fault != nil && t.Fault.Kind != verdict.FaultHarness:
		return verdict.Fail
	case lacking(step) != "" && !unanimous(step):
		return verdict.Skip
	case t != nil && t.Fault != nil:
		return verdict.Unknown
	case o != nil && t != nil && !slices.Equal(o.Lines, t.Lines) && !slices.Equal(t.Lines, step.Want):
		return verdict.Fail
	case o != nil && !slices.Equal(o.Lines, step.Want):
		return verdict.Unknown
	case o == nil && t != nil && !slices.Equal(t.Lines, step.Want):
		return verdict.Fail
	default:
		return verdict.Pass
	}
}

// lacking returns what the first side that lacks something for the step lacks, or "".
func lacking(step *verdict.Step) string {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && a.Lacks != "" {
			return a.Lacks
		}
	}
	return ""
}

// unanimous reports whether every side answered as the recording has it.
func unanimous(step *verdict.Step) bool {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && !slices.Equal(a.Lines, step.Want) {
			return false
		}
	}
	return true
}
