package execute

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// refusals tracks the commands that the last side (the target, if there is one) has refused although they should have changed something. A later
// step that waits for the effect of such a command then waits only briefly. The zero value has no refusals.
type refusals struct {
	// byActor has the line of the last refused command on each connection.
	byActor map[string]int
	// latest is the line of the last refused command, as long as only waiting steps have followed it. Otherwise it is zero.
	latest int
}

// note updates the refusals after a step. want is the answer of a server that executes the step, and got is the answer of the last side (the target,
// if there is one).
func (r *refusals) note(st *verb.Reading, want, got []string) {
	switch {
	case isRefused(st, want, got):
		if r.byActor == nil {
			r.byActor = map[string]int{}
		}
		r.latest, r.byActor[st.Step.Actor] = st.Step.Line, st.Step.Line
	case verb.Has[*verb.CloseConn](st):
		delete(r.byActor, st.Step.Actor)
		r.latest = 0
	case !verb.Awaits(st):
		r.latest = 0
	}
}

// isRefused reports whether a command has got an error in place of a status or a subscription, also within the reply to EXEC.
func isRefused(st *verb.Reading, want, got []string) bool {
	command, ok := st.Op.(*verb.Command)
	for i := 0; ok && i < min(len(want), len(got)); i++ {
		w, g := strings.TrimSpace(want[i]), strings.TrimSpace(got[i])
		acts := strings.HasPrefix(w, "+") || isPubSub(command.Words[0].String()) && !strings.HasPrefix(w, "-")
		if acts && strings.HasPrefix(g, "-") {
			return true
		}
	}
	return false
}

// neededBy returns the line of the refused command whose effect a step waits for, or zero. That is a refused command right before the step, or else
// the last refused command on the connection that the step reads.
func (r *refusals) neededBy(st *verb.Reading) int {
	if !verb.Awaits(st) {
		return 0
	}
	return cmp.Or(r.latest, r.byActor[st.Step.Actor])
}

// noteRefusal updates the refusals after a step that all sides have answered.
func (l *Lockstep) noteRefusal(st *verb.Reading, step *verdict.Step) {
	switch {
	case l.cfg.Reference == refkind.OtherBuild && len(l.sides) == 2 && !slices.Equal(step.Oracle.Lines, step.Target.Lines):
		l.refusals.note(st, nil, nil) // one of the builds may have executed the command
	case l.cfg.Reference == refkind.OtherBuild:
		l.refusals.note(st, step.Want, cmp.Or(step.Target, step.Oracle).Lines)
	case step.Target != nil:
		l.refusals.note(st, step.Reference(), step.Target.Lines)
	}
}
