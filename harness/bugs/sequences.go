package bugs

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file has the predicates of the bugs that need a command to arrive during a transaction or an import.

// both returns a predicate for a case that two others match.
func both(a, b func([]*scenario.Step) bool) func([]*scenario.Step) bool {
	return func(steps []*scenario.Step) bool { return a(steps) && b(steps) }
}

// changesUserBeforeExec reports whether any client changes a user while a transaction is open.
func changesUserBeforeExec(steps []*scenario.Step) bool {
	open := map[string]bool{}
	for _, st := range steps {
		switch words := strings.ToUpper(strings.TrimPrefix(wordsOf(st), "send ")); {
		case words == "MULTI":
			open[st.Actor] = true
		case words == "EXEC", words == "DISCARD":
			delete(open, st.Actor)
		case len(open) > 0 && (strings.HasPrefix(words, "ACL SETUSER") || words == "ACL LOAD"):
			return true
		}
	}
	return false
}

// cannotFail matches the commands of a scripted source that succeed in any state.
var cannotFail = lazyre.New(`(?i)^(SELECT 0|PING|SET \S+ \S+|DEL( \S+)+|CLUSTER SYNCSLOTS (SNAPSHOT-EOF|STREAM-EOF|CONF SLOT-INFO \d+:\d+:\d+))$`)

// importsDoubtfulCommand reports whether the scripted source of a slot migration sends a command that may fail.
func importsDoubtfulCommand(steps []*scenario.Step) bool {
	isSource := map[string]bool{}
	for _, st := range steps {
		words := wordsOf(st)
		if reply := strings.Trim(strings.TrimPrefix(words, "answer "), `"`); reply == RDBChannel || reply == MainChannel {
			isSource[st.Actor] = true
		}
		first, sends := strings.CutPrefix(words, "send ")
		mayFail := func(command string) bool { return !cannotFail.MatchString(command) }
		if sends && isSource[st.Actor] && (mayFail(first) || slices.ContainsFunc(st.Input, mayFail)) {
			return true
		}
	}
	return false
}
