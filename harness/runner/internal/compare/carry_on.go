package compare

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner/internal/plan"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// carryOn lets a case that has just failed go on, so that a reworded error or a missing command does not hide a worse difference in a later
// step. It goes on only past a difference that leaves the rest of the case meaningful, and only through commands, which do not wait.
// The case has failed whatever follows. rest are the steps after st.
func (j *Judge) carryOn(st *verb.Reading, rest []*verb.Reading, step *verdict.Step, seen Observed) {
	if j.cfg.Plan == nil || j.cfg.Causes == nil || j.cfg.Explore || j.cfg.FailFast || j.res.Verdict != verdict.Fail || j.sheet != nil {
		return
	}
	command, isCommand := st.Op.(*verb.Command)
	if !isCommand || len(rest) == 0 || !verb.Has[*verb.Command](rest[0]) || j.cfg.Plan.Of(rest[0]).Role != plan.RoleNone || step.Faulty() {
		j.over = true
		return
	}
	if step.Verdict != verdict.Fail {
		return
	}
	// The reference changes nothing if it refuses a command, or is only asked about one.
	inert := len(step.Want) == 1 && strings.HasPrefix(step.Want[0], "-") || isSubcommandOf("COMMAND", command.Words)
	j.over = noReply(step.Target.Lines) || seen.Unreadable || step.Target.Surplus ||
		slices.ContainsFunc(j.res.Causes, func(c verdict.Cause) bool {
			return c.Line == step.Line && c.Known == "" && !inert && causekey.SeverityOf(c.Key) < causekey.Missing
		})
}

// isSubcommandOf reports whether words are a subcommand of a container command.
func isSubcommandOf(container string, words []scenario.Word) bool {
	return len(words) > 1 && strings.EqualFold(words[0].String(), container)
}

// noReply reports whether an answer ends without the reply to its command.
func noReply(answer []string) bool {
	return len(answer) == 0 || answer[len(answer)-1] == verb.Nothing || answer[len(answer)-1] == verb.Closed
}
