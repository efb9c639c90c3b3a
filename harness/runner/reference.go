package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/reference/panel"
	"github.com/slotdiff/slotdiff/oracle"
)

// Cases are recorded from Redis 8.6.3. If that is the oracle, the recording is compared too. Any other oracle is a foreign reference, and the
// target is compared with it alone. The recording then only lets a wait end early; if the reference never gives the recorded answer, the
// target must reach the reference's last answer.

// isForeign reports whether a driver is a foreign reference for a case.
func isForeign(c *scenario.Case, d oracle.Driver) bool {
	if d == nil {
		return false
	}
	recorded := oracle.RecordedRelease()
	return !d.Identity().SameRelease(recorded) || c.Header.Recorded != "" && !oracle.ParseShort(c.Header.Recorded).SameRelease(recorded)
}

// inconsistent is the reason stored for a case that was not recorded because two nodes of one server answered differently.
// Users' recordings contain this text, so it must not change.
const inconsistent = "two of its nodes do not agree"

func stableAnswers(id oracle.Identity) string {
	return "the same answers in every run, which " + id.Short() + " does not give: " + inconsistent
}

// unrecorded returns why the reference's recording ends before a step and the case with it, or "".
func (r *run) unrecorded(number int) string {
	switch from := r.c.UnrecordedFrom; {
	case from == 0 || number < from:
	case r.cfg.Oracle == nil:
		return "needs recorded answers: " + r.c.Unrecorded
	case strings.HasSuffix(r.c.Unrecorded, inconsistent):
		return "needs " + stableAnswers(r.cfg.Oracle.Identity())
	}
	return ""
}

// beyondReference returns why the reference, live or recorded, cannot judge a step or any later one. It returns "" if it can.
func (r *run) beyondReference(number int, op *Reading) string {
	if why := r.unrecorded(number); why != "" {
		return why
	}
	if r.missingCommand.offScript && !r.missingCommand.harmless(op) {
		return r.missingCommand.need
	}
	return ""
}

// noteRefusedStart notes that the reference refused to start a node that the case needs. The expected block may be that very refusal, if
// it was recorded from the reference.
func noteRefusedStart(st *scenario.Step, step *verdict.Step, id oracle.Identity) {
	if a := step.Oracle; st.Actor == verbNode.Name && slices.Equal(st.Original(), ok.lines) && a.Fault == nil && !slices.Equal(a.Lines, ok.lines) {
		a.Lacks, step.Want = "a node that "+id.Short()+" "+strings.Join(a.Lines, ": "), ok.lines
	}
}

// noteMissingReply notes that the reference did not answer a command that has a recorded reply. Every later command on that connection would
// time out too.
func noteMissingReply(op *Reading, a *verdict.Answer, id oracle.Identity) {
	silence := []string{"nothing"}
	if _, is := op.Op.(*Command); is && a.Fault == nil && slices.Equal(a.Lines, silence) && !slices.Equal(op.Step.Expect, silence) {
		a.Lacks = fmt.Sprintf("a reply at line %d, which %s does not give", op.Step.Line, id.Short())
	}
}

// missingCommand is about the first command of a case that the reference does not know. The reference has no vote on that command, so the
// case cannot pass. If the target lacks the command too, the case goes on, and a later difference counts.
type missingCommand struct {
	need string // the reason for skipping the case; empty if the reference has known every command
	// offScript is set if Redis executed such a command, so that later steps may wait in vain.
	offScript bool
}

// harmless reports whether a step only asks, and does not wait for an effect of earlier steps.
func (missingCommand) harmless(op *Reading) bool {
	switch op.Op.(type) {
	case *Command, *Snapshot:
		return true
	}
	return false
}

// noteMissingCommand inspects the reference's answer to a step. noVote is set if the step is not to be judged, and skip says why the case
// ends with it.
func (r *run) noteMissingCommand(op *Reading, step *verdict.Step) (noVote bool, skip string) {
	server, answer := r.c.Header.Recorded, op.Step.Expect
	if r.foreign {
		server, answer = r.cfg.Oracle.Identity().Short(), step.Oracle.Lines
	}
	if !r.foreign && op.Step.Replaced == nil || step.Target == nil || step.Faulty() {
		return false, ""
	}
	redis := op.Step.Original()
	name := panel.MissingCommand(answer, redis)
	if name == "" {
		return false, ""
	}
	need := "needs " + name + ", which " + server + " does not know"
	m := &r.missingCommand
	m.need, m.offScript = cmp.Or(m.need, need), m.offScript || !panel.IsError(redis)
	if !slices.Equal(step.Target.Lines, answer) && !panel.IsError(step.Target.Lines) {
		return true, need // the target has executed it
	}
	return true, ""
}

// outOfStep is the first line at which a scripted master or migration source did not receive the recorded command from the reference.
// It is 0 until then. From there on the script's lines may be wrong for the reference, which then closes the connection.
type outOfStep int

// note ends the case at a write that finds such a connection closed on either side: a write races with the close, so its answer varies.
func (o *outOfStep) note(op *Reading, step *verdict.Step, id oracle.Identity) {
	differs := func(a *verdict.Answer) bool {
		return a != nil && a.Fault == nil && !slices.Equal(a.Lines, op.Step.Expect)
	}
	switch op.Op.(type) {
	case *ClientRecv:
		// The expected block may be the reference's own recorded answer, so silence counts even if it is expected.
		if *o == 0 && (differs(step.Oracle) || slices.Equal(step.Oracle.Lines, []string{"nothing"})) {
			*o = outOfStep(op.Step.Line)
		}
	case *ClientSend, *ClientAnswer:
		if *o != 0 && !step.Faulty() && (differs(step.Oracle) || differs(step.Target)) {
			step.Oracle.Lacks = fmt.Sprintf("the command at line %d, which %s does not send", *o, id.Short())
		}
	}
}

// foreignSlowdown multiplies a case's deadline with a foreign reference, on which every wait may time out.
const foreignSlowdown = 4

// catchUpTime is the extra time that the target gets to reach the last answer of a reference that never gave the recorded one.
const catchUpTime = 2 * time.Second

// referenceAnswer is a foreign reference's answer to one step. It is nil if the case was recorded from the oracle.
type referenceAnswer struct {
	done  chan struct{}
	lines []string // valid once done is closed
}

func newReferenceAnswer(foreign bool) *referenceAnswer {
	if !foreign {
		return nil
	}
	return &referenceAnswer{done: make(chan struct{})}
}

// publish stores the answer of the reference, and wakes the target.
func (l *referenceAnswer) publish(w verdict.Source, a *verdict.Answer) {
	if l != nil && w == verdict.Oracle {
		l.lines = a.Lines
		close(l.done)
	}
}

// goal is what a side waits for in a step.
type goal struct {
	*referenceAnswer          // nil if only the recording defines the goal
	want             []string // nil accepts any stable answer
	final            bool     // want is the reference's answer
}

func (s *side) goal(st *scenario.Step) *goal {
	g := &goal{want: st.Expect}
	if s.role != verdict.Oracle {
		g.referenceAnswer = s.reference
	}
	return g
}

// met reports whether seen ends the wait. The recorded answer does so only if the reference gave it too. Otherwise more is the extra time
// that the wait gets.
func (g *goal) met(ctx context.Context, seen []string) (met bool, more time.Duration) {
	if g.want == nil || !slices.Equal(seen, g.want) {
		return false, 0
	}
	more = g.follow(ctx)
	return slices.Equal(seen, g.want), more
}

// follow waits for the reference's answer, makes it the goal, and returns the extra time to reach it. Later calls return 0.
func (g *goal) follow(ctx context.Context) time.Duration {
	if g.referenceAnswer == nil || g.final {
		return 0
	}
	select {
	case <-g.done:
		g.want, g.final = g.lines, true
		return catchUpTime
	case <-ctx.Done():
		return 0
	}
}
