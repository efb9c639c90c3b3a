package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Cases are recorded from Redis 8.6. If that is the oracle, the recording is compared too. Any other oracle is a foreign reference, and the
// target is compared with it alone. The recording then only lets a wait end early; if the reference never gives the recorded answer, the
// target must reach the reference's last answer.

// isForeign reports whether a driver is a foreign reference for a case.
func isForeign(c *scenario.Case, d oracle.Driver) bool {
	if d == nil {
		return false
	}
	return !d.Identity().SameSeries(referenceVersion) ||
		c.Header.Recorded != "" && !oracle.ParseShort(c.Header.Recorded).SameSeries(referenceVersion)
}

// inconsistent is the reason stored for a case that was not recorded because two nodes of one server answered differently.
// Users' recordings contain this text, so it must not change.
const inconsistent = "two of its nodes do not agree"

// beyondReference returns what a case needs that a foreign reference lacks, or "".
func beyondReference(c *scenario.Case, id oracle.Identity) string {
	if strings.HasSuffix(c.Unrecorded, inconsistent) {
		return "the same answers in every run, which " + id.Short() + " does not give: " + inconsistent
	}
	for _, st := range c.Steps() {
		// Valkey uses this extension's number for another purpose, and reports the secret as the sender's address.
		if id.Product == "valkey" && slices.ContainsFunc(st.Input, func(l string) bool { return strings.HasPrefix(l, "ext secret ") }) {
			return "a reference that knows the internal secret in packets, which " + id.Short() + " does not"
		}
	}
	return ""
}

// noteRefusedStart notes that the reference refused to start a node that the case needs.
func noteRefusedStart(st *scenario.Step, a *verdict.Answer, id oracle.Identity) {
	if st.Actor == verbNode.Name && slices.Equal(st.Expect, ok.lines) && a.Fault == nil && !slices.Equal(a.Lines, ok.lines) {
		a.Lacks = "a node that " + id.Short() + " " + strings.Join(a.Lines, ": ")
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

// unknownCommand is the first command of a case that the reference does not know although its recorded reply is not an error. It is "" if
// there is none. After such a command, later waits may never be satisfied.
type unknownCommand string

// note inspects the reference's answer to a step.
func (u *unknownCommand) note(op *Reading, a *verdict.Answer, id oracle.Identity) {
	st := op.Step
	if c, is := op.Op.(*Command); is && *u == "" && len(a.Lines) > 0 && strings.HasPrefix(a.Lines[0], "-ERR unknown ") &&
		(len(st.Expect) == 0 || !strings.HasPrefix(st.Expect[0], "-")) {
		name := strings.ToUpper(c.Words[0].String())
		if strings.HasPrefix(a.Lines[0], "-ERR unknown subcommand") && len(c.Words) > 1 {
			name += " " + strings.ToUpper(c.Words[1].String())
		}
		*u = unknownCommand(name + ", which " + id.Short() + " does not know")
	}
	if *u != "" && a.Fault != nil && a.Fault.Kind == verdict.FaultHarness {
		a.Lacks, a.Fault = string(*u), nil
	}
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
