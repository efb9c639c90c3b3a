package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
)

// StableAnswers returns the reason for skipping a case whose answers varied when they were recorded from the server id. The text is meant to follow
// the word "needs".
func StableAnswers(id oracle.Identity) string {
	return "the same answers in every run, which " + id.Short() + " does not give: " + panel.Inconsistent
}

// Unrecorded returns the outcome of the steps of a case that the reference's recording does not have.
func Unrecorded(c *verb.Case) outcome.Outcome {
	if c.Inconsistent {
		return outcome.Unstable
	}
	return outcome.Unrecorded
}

// unrecorded returns why the case must end before a step, if the reference's recording ends there. Otherwise it returns "".
func (j *Judge) unrecorded(number int) string {
	switch from := j.c.UnrecordedFrom; {
	case from == 0 || number < from:
	case j.cfg.Oracle == nil:
		return "needs recorded answers: " + j.c.Unrecorded
	case j.c.Inconsistent:
		return "needs " + StableAnswers(*j.cfg.Oracle)
	}
	return ""
}

// SetWant sets the expected answer of a step (step.Want), once both sides have answered. If the case was recorded from another server than the
// reference, it also notes what the reference lacks for the step.
func (j *Judge) SetWant(op *verb.Reading, step *verdict.Step) {
	st := op.Step
	if j.cfg.Substitute {
		j.departure = departure(op, step)
	}
	if j.cfg.Foreign {
		noteRefusedStart(op, step, *j.cfg.Oracle)
	}
	if j.cfg.Foreign && j.cfg.Reference != refkind.OtherBuild {
		noteMissingReply(op, step.Oracle, *j.cfg.Oracle)
		j.outOfStep.note(op, step, *j.cfg.Oracle)
	}
	referenceAnswered := step.Oracle != nil && step.Oracle.Lacks == ""
	hasCondition := st.Conditional() && st.Expect != nil
	isUnrecorded := (j.cfg.Explore || st.Unanswered) && !hasCondition
	if referenceAnswered && (j.cfg.Foreign || isUnrecorded) {
		step.Want = step.Oracle.Lines
	}
	j.setWantOfRow(op, step)
}

// departure says how the reference departs from the recorded answer to a step, or returns "".
func departure(op *verb.Reading, step *verdict.Step) string {
	switch o := step.Oracle; {
	case op.Step.Expect == nil || op.Step.Added || verb.Has[*verb.FullSnapshot](op):
	case o.Fault != nil:
		return judge.Explain(step)
	case !slices.Equal(o.Lines, step.Want):
		return fmt.Sprintf("line %d: the oracle %s", step.Line, judge.FirstDifference(step.Want, o.Lines))
	}
	return ""
}

// voidedBySubstitute ends the case if the sides differ in a step in which the reference, which only stands in for the recorded release, departs from
// the recording, and reports whether it did. A crash, a hang or a broken invariant of the target counts all the same.
func (j *Judge) voidedBySubstitute(step *verdict.Step) bool {
	o, t := step.Oracle, step.Target
	if j.departure == "" {
		return false
	}
	if j.res.Verdict == verdict.Fail || t.ServerFailed() { // a failure counts all the same
		return false
	}
	if !step.Faulty() && slices.Equal(o.Lines, t.Lines) { // the sides agree
		return false
	}
	step.Verdict, j.over = verdict.Unknown, true
	j.res.Verdict, j.res.Cause, j.res.Changed = verdict.Unknown, j.departure, j.departure
	return true
}

// noteRefusedStart notes that the reference refused to start a node that the case needs. The expected block may be that very refusal, if
// it was recorded from the reference.
func noteRefusedStart(op *verb.Reading, step *verdict.Step, id oracle.Identity) {
	needsStart := verb.Has[*verb.StartNode](op) && verb.Is(op.Step.Original(), verb.OK)
	if a := step.Oracle; needsStart && a.Fault == nil && !verb.Is(a.Lines, verb.OK) {
		a.Lacks, step.Want = "a node that "+id.Short()+" "+strings.Join(a.Lines, ": "), []string{verb.OK}
	}
}

// noteMissingReply notes that the reference did not answer a command that has a recorded reply. Every later command on that connection would
// time out too.
func noteMissingReply(op *verb.Reading, a *verdict.Answer, id oracle.Identity) {
	needsReply := verb.Has[*verb.Command](op) && !verb.Is(op.Step.Expect, verb.Nothing)
	if needsReply && a.Fault == nil && verb.Is(a.Lines, verb.Nothing) {
		a.Lacks = fmt.Sprintf("a reply at line %d, which %s does not give", op.Step.Line, id.Short())
	}
}

// missingCommand is about the first command of a case that the reference does not know. The reference cannot judge that command, so the
// case cannot pass. If the target lacks the command too, the case goes on, and a later difference counts.
type missingCommand struct {
	need string // the reason for skipping the case; empty if the reference has known every command
	// offScript is set if Redis, in the recording, executed a command that this reference does not know. Later steps may then wait in vain for the
	// command's effect.
	offScript bool
}

// blocks returns why a step cannot be judged after the missing command, or "". A command or a snapshot can still be judged, because neither waits for
// an effect of earlier steps.
func (m missingCommand) blocks(op *verb.Reading) string {
	if !m.offScript || verb.Has[*verb.Command](op) || verb.Has[*verb.Snapshot](op) {
		return ""
	}
	return m.need
}

// MissesCommand reports whether the reference did not know a command of the case, so that the target may be in another state.
func (j *Judge) MissesCommand() bool {
	return j.missingCommand.need != "" && j.cfg.Reference != refkind.OtherBuild
}

// noteMissingCommand inspects the reference's answer to a step. unknown is set if the step is not to be judged, and skip, unless it is empty, says
// why the case ends at that step.
func (j *Judge) noteMissingCommand(op *verb.Reading, step *verdict.Step) (unknown bool, skip string) {
	if !j.cfg.Foreign && op.Step.Replaced == nil { // the answer is that of the release which the case was recorded from
		return false, ""
	}
	if step.Target == nil || step.Faulty() {
		return false, ""
	}
	if verb.Has[*verb.Row](op) { // judgeRow decides
		return false, ""
	}
	server, answer := j.c.Header.Recorded, op.Step.Expect
	if j.cfg.Foreign {
		server, answer = j.cfg.Oracle.Short(), step.Oracle.Lines
	}
	redis := op.Step.Original()
	name := panel.MissingCommand(answer, redis)
	otherBuildLacks := j.cfg.Reference == refkind.OtherBuild && step.Oracle != nil && step.Oracle.NoCommand
	if name == "" && otherBuildLacks && verb.Has[*verb.Command](op) {
		name = verb.Describe(j.c.Case, op.Step)
	}
	if name == "" || j.cfg.Reference == refkind.OtherBuild && !slices.Equal(step.Target.Lines, answer) {
		return false, ""
	}
	need := "needs " + name + ", which " + server + " does not know"
	m := &j.missingCommand
	m.need, m.offScript = cmp.Or(m.need, need), m.offScript || !panel.IsError(redis)
	if !slices.Equal(step.Target.Lines, answer) && !panel.IsError(step.Target.Lines) {
		return true, need // the target has executed the command
	}
	return true, ""
}

// outOfStep is the first line at which a scripted master or migration source did not receive the recorded command from the reference.
// It is 0 until then. From there on the script's lines may be wrong for the reference, which then closes the connection.
type outOfStep int

// note tracks whether the reference has sent a scripted peer another command than the recorded one, and from then on ends the case at a write that
// finds the connection closed on either side. A write races with the close, so its answer varies.
func (o *outOfStep) note(op *verb.Reading, step *verdict.Step, id oracle.Identity) {
	differs := func(a *verdict.Answer) bool {
		return a != nil && a.Fault == nil && !slices.Equal(a.Lines, op.Step.Expect)
	}
	switch op.Op.(type) {
	case *verb.ClientRecv:
		// The expected block may be the reference's own recorded answer, so silence counts even if it is expected.
		if *o == 0 && (differs(step.Oracle) || verb.Is(step.Oracle.Lines, verb.Nothing)) {
			*o = outOfStep(op.Step.Line)
		}
	case *verb.ClientSend, *verb.ClientAnswer, *verb.Upload:
		findsClosed := !step.Faulty() && (differs(step.Oracle) || differs(step.Target))
		if *o != 0 && findsClosed {
			step.Oracle.Lacks = fmt.Sprintf("the command at line %d, which %s does not send", *o, id.Short())
		}
	}
}
