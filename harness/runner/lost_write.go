package runner

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// keepAcceptedLoss handles a write that a "traffic" step has lost, which is normally a broken invariant. If a baseline lists the loss as a wrong
// answer, it becomes the target's answer instead. Baselines from earlier releases list it in that form, and must keep matching.
func (r *run) keepAcceptedLoss(st *verb.Reading, step *verdict.Step) {
	if r.cfg.Listed == nil || !verb.Has[*verb.Traffic](st) || step.Target == nil || step.Target.Fault == nil ||
		!strings.HasSuffix(step.Target.Fault.Detail, execute.ErrLostWrite.Error()) {
		return
	}
	listed, answer := *step, *step.Target
	answer.Lines, answer.Fault = []string{answer.Fault.Detail}, nil
	answer.Raw, listed.Verdict, listed.Target = answer.Lines, verdict.Fail, &answer
	if r.cfg.Listed(r.c.Case, r.res, &listed) {
		step.Target = &answer
	}
}
