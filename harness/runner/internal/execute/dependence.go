package execute

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
)

// refusals follows the commands that the last side has refused although they should have changed something. It is zero until the first.
type refusals struct {
	// byActor has the line of the last one on each connection.
	byActor map[string]int
	// latest is the line of one that only waits have followed, or zero.
	latest int
}

// note follows a step. want is the answer of a server that executes it.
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

// neededBy returns the line of the refused command whose effect a step waits for, or zero. That is the command right before it, or
// one on the connection that it reads.
func (r *refusals) neededBy(st *verb.Reading) int {
	if !verb.Awaits(st) {
		return 0
	}
	return cmp.Or(r.latest, r.byActor[st.Step.Actor])
}

// noteRefusal follows a step that all sides have answered.
func (l *Lockstep) noteRefusal(st *verb.Reading, step *verdict.Step) {
	switch {
	case l.cfg.Reference == refkind.OtherBuild && len(l.sides) == 2 && !slices.Equal(step.Oracle.Lines, step.Target.Lines):
		l.refusals.note(st, nil, nil) // one of them may have executed it
	case l.cfg.Reference == refkind.OtherBuild:
		l.refusals.note(st, step.Want, cmp.Or(step.Target, step.Oracle).Lines)
	case step.Target != nil:
		l.refusals.note(st, step.Reference(), step.Target.Lines)
	}
}
