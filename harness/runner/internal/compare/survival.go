package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// judgeSurvival judges a step of a target-only case. Any answer passes, and so does a step that the server made impossible, for
// example by closing a link. Only a server that does not start, or a fault, ends the case.
func (j *Judge) judgeSurvival(op *verb.Reading, step *verdict.Step, seen Observed) {
	a := cmp.Or(step.Target, step.Oracle)
	if _, isReply := op.Op.(*verb.Reply); isReply && j.unsent == 0 && verb.Is(a.Lines, verb.Nothing) {
		j.unsent = step.Line
	}
	if seen.Impossible != "" {
		a.Fault = nil
	}
	step.Want = a.Lines
	if _, isStart := op.Op.(*verb.StartNode); isStart {
		step.Want = []string{verb.OK}
	}
	j.Check(step)
}

// finishSurvival keeps a target-only case from passing if the target never got its packets, and says if Redis has the bug that it shows.
func (j *Judge) finishSurvival() {
	switch res := j.res; {
	case res.Verdict == verdict.Pass && j.unsent != 0:
		res.Verdict = verdict.Skip
		res.Cause = fmt.Sprintf("line %d: the target did not send the packet that the case has to answer", j.unsent)
	case res.Verdict == verdict.Fail && len(res.Steps) > 0:
		if step := &res.Steps[len(res.Steps)-1]; step.Target != nil && step.Target.Fault != nil {
			if remark := RedisBugRemark(j.c.Case, step, step.Target.Fault); remark != "" {
				step.Target.Fault.Detail += "\n" + remark
			}
		}
	}
}

// RedisBugRemark says how a fault in a case relates to the known bug of Redis that the case triggers. It is empty if there is none.
func RedisBugRemark(c *scenario.Case, step *verdict.Step, f *verdict.Fault) string {
	bug := c.Header.RedisBug
	atRestart := step.Line == 0 ||
		slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return st.Line == step.Line && st.Actor == verb.RestartName })
	switch {
	case bug.Name == "" || f.Kind == verdict.FaultHarness:
		return ""
	case bug.Effect == string(f.Kind), bug.Effect == "corrupt" && (f.Kind == verdict.FaultInvariant || atRestart):
		return fmt.Sprintf("Redis %s has the same bug: %s", bug.Version, bug.Name)
	}
	return fmt.Sprintf("Redis %s fails on this input in another way: %s (%s)", bug.Version, bug.Name, bug.Effect)
}
