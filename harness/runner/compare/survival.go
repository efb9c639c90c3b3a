package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// judgeSurvival judges a step of a target-only case. Any answer passes, and so does a step that the server made impossible, for example by closing a
// link. Only a server that does not start, a command without a reply, or a failure such as a crash ends the case.
func (j *Judge) judgeSurvival(op *verb.Reading, step *verdict.Step, seen Observed) {
	a := cmp.Or(step.Target, step.Oracle)
	if _, isReply := op.Op.(*verb.Reply); isReply && j.unsent == 0 && verb.Is(a.Lines, verb.Nothing) {
		j.unsent = step.Line
	}
	if seen.Impossible != "" {
		a.Fault = nil
	}
	// With no other answer to compare it to, silence is a hang, unless the command may block or the rerun allows it.
	unanswered := verb.Has[*verb.Command](op) && a.Fault == nil && verb.Is(a.Lines, verb.Nothing)
	if unanswered && !j.cfg.SurvivesOnly && !j.mayBlock(op) {
		node, _, _ := strings.Cut(op.Step.Actor, "/")
		a.Fault = &verdict.Fault{Kind: verdict.FaultHang, Node: node, Detail: "no reply to " + op.Name(), Timing: true}
	}
	step.Want = a.Lines
	if _, isStart := op.Op.(*verb.StartNode); isStart {
		step.Want = []string{verb.OK}
	}
	j.Check(step)
}

// judgeUnanswered judges a step that has neither a saved answer nor a live reference. The target must survive it, and its answer is not compared.
func (j *Judge) judgeUnanswered(op *verb.Reading, step *verdict.Step, seen Observed) {
	j.judgeSurvival(op, step, seen)
	if step.Verdict == verdict.Pass {
		step.Outcome = outcome.Unrecorded
	}
}

// withholding are the commands that may rightly leave a client without a reply: by blocking, by pausing it, or by turning replies off.
var withholding = lazyre.New(`(?i)\b(B[LRZ](M?POP\w*|MOVE)|BLOCK|WAIT(AOF)?|PAUSE|REPLY|FAILOVER|P?SYNC|REPLCONF|SLEEP|MIGRAT\w+|SETSLOT|SHUTDOWN|MFSTART)\b`)

// mayBlock reports whether a command may rightly go unanswered, after the steps up to it.
func (j *Judge) mayBlock(op *verb.Reading) bool {
	return verb.Is(op.Step.Expect, verb.Nothing) || slices.ContainsFunc(j.c.Steps, func(st *verb.Reading) bool {
		if st.Step.Line > op.Step.Line {
			return false
		}
		return withholding.MatchString(st.Step.Text()) || verb.Has[*verb.Pause](st) || verb.Has[*verb.Send](st)
	})
}

// finishSurvival skips a target-only case that would pass although the target never got the case's packets. For a failed case, it adds a remark on
// how the failure relates to Redis's known bug.
func (j *Judge) finishSurvival() {
	switch res := j.res; {
	case res.Verdict == verdict.Pass && j.unsent != 0:
		res.Verdict, res.Unreached = verdict.Skip, outcome.NotSent
		res.Cause = fmt.Sprintf("line %d: the target did not send the packet that the case has to answer", j.unsent)
	case res.Verdict == verdict.Fail && len(res.Steps) > 0:
		if step := &res.Steps[len(res.Steps)-1]; step.Target != nil && step.Target.Fault != nil {
			if remark := cause.RedisBugRemark(j.c.Case, step, step.Target.Fault); remark != "" {
				step.Target.Fault.Detail += "\n" + remark
			}
		}
	}
}
