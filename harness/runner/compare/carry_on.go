package compare

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// carryOn decides whether a case that has failed is over. The case goes on as long as further steps are cheap and meaningful, so that a reworded
// error or a missing command does not hide a worse difference in a later step. The case has failed whatever follows. rest has the steps after st.
func (j *Judge) carryOn(st *verb.Reading, rest []*verb.Reading, step *verdict.Step, seen Observed) {
	if j.res.Verdict != verdict.Fail || !j.looksFurther() {
		return
	}
	command, isCommand := st.Op.(*verb.Command)
	switch {
	case !isCommand || step.Faulty() || !j.beginsWithCommand(rest):
		j.over = true
	case step.Verdict == verdict.Fail:
		j.over = unaligned(step.Target, seen) || !changesNothing(command, step.Want) && j.differsInSubstance(step.Line)
	}
}

// looksFurther reports whether the run wants more than the first difference of a case.
func (j *Judge) looksFurther() bool {
	if j.sheet != nil { // a sheet goes on by its own rules
		return false
	}
	wantsFirstOnly := j.cfg.Explore || j.cfg.FailFast
	return j.cfg.Plan != nil && j.cfg.Causes != nil && !wantsFirstOnly
}

// beginsWithCommand reports whether the next step is a command, which does not wait, and is no part of a set-up.
func (j *Judge) beginsWithCommand(rest []*verb.Reading) bool {
	return len(rest) > 0 && verb.Has[*verb.Command](rest[0]) && j.cfg.Plan.Of(rest[0]).Role == plan.RoleNone
}

// unaligned reports whether the next reply on the connection may belong to another command.
func unaligned(a *verdict.Answer, seen Observed) bool {
	return noReply(a.Lines) || seen.Unreadable || a.Surplus
}

// changesNothing reports whether a command has left the reference's state as it was: the reference has refused the command, or it is a subcommand of
// COMMAND, which only reads.
func changesNothing(command *verb.Command, want []string) bool {
	return len(want) == 1 && strings.HasPrefix(want[0], "-") || isSubcommandOf("COMMAND", command.Words)
}

// differsInSubstance reports whether a step has a difference that is not accepted, and is worse than a missing command.
func (j *Judge) differsInSubstance(line int) bool {
	return slices.ContainsFunc(j.res.Causes, func(c verdict.Cause) bool {
		return c.Line == line && c.Known == "" && causekey.SeverityOf(c.Key) < causekey.Missing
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
