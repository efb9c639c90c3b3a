package runner

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/causekey"
)

// carryOn lets a case that has just failed go on, so that a reworded error or a missing command does not hide a worse difference in a later
// step. It goes on only past a difference that leaves the rest of the case meaningful, and only through commands, which do not wait.
// The case has failed whatever follows. next is the step after st, or nil.
func (r *run) carryOn(st, next *Reading, step *verdict.Step) {
	if r.cfg.Probed == nil || r.cfg.Causes == nil || r.cfg.Explore || r.cfg.FailFast || r.res.Verdict != verdict.Fail {
		return
	}
	if next == nil || !isCommand(st) || !isCommand(next) || r.plan.steps[next].role != roleNone || step.Faulty() {
		r.over = true
		return
	}
	if step.Verdict != verdict.Fail {
		return
	}
	// The reference changes nothing if it refuses a command, or is only asked about one.
	inert := len(step.Want) == 1 && strings.HasPrefix(step.Want[0], "-") || strings.HasPrefix(st.Op.(*Command).describe(), "COMMAND ")
	r.over = len(step.Target.Lines) == 0 || step.Target.Surplus || noReply(step.Target.Lines[len(step.Target.Lines)-1]) ||
		slices.ContainsFunc(r.res.Causes, func(c verdict.Cause) bool {
			return c.Line == step.Line && c.Known == "" && !inert && causekey.SeverityOf(c.Key) < causekey.Missing
		})
}

// stepAt returns the step with an index, or nil after the last one.
func (r *run) stepAt(i int) *Reading {
	if i >= len(r.steps) {
		return nil
	}
	return r.steps[i]
}

func isCommand(st *Reading) bool {
	_, is := st.Op.(*Command)
	return is
}

func noReply(line string) bool {
	return line == "nothing" || line == "closed" || strings.HasPrefix(line, "malformed reply") || strings.HasPrefix(line, "reply too large")
}
