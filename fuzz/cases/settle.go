package cases

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// settleTime is long enough for a handshake, which takes two ticks of a node's timer. There is no condition to wait for instead, because a
// mutant does not know whether its command will be refused, or its peer will answer.
const settleTime = "700ms"

// backgroundWork lists the commands that start asynchronous work on a node.
var backgroundWork = [][]string{{"CLUSTER", "MEET"}, {"CLUSTER", "FAILOVER"}, {"CLUSTER", "MIGRATION", "IMPORT"}}

// startsWork returns the node on which a step starts asynchronous work, if any.
func startsWork(st *scenario.Step) (node string, ok bool) {
	if st.Actor == "restart" && len(st.Words) > 0 {
		return st.Words[0].Literal()
	}
	for _, command := range backgroundWork {
		if len(st.Words) >= len(command) && slices.EqualFunc(st.Words[:len(command)], command, isWord) {
			node, _ = st.Conn()
			return node, true
		}
	}
	return "", false
}

func isWord(w scenario.Word, want string) bool {
	text, ok := w.Literal()
	return ok && strings.EqualFold(text, want)
}

// successions returns the texts of every pair of consecutive steps.
func successions(steps []scenario.Step) map[[2]string]bool {
	pairs := map[[2]string]bool{}
	for i := 1; i < len(steps); i++ {
		pairs[[2]string{steps[i-1].Text(), steps[i].Text()}] = true
	}
	return pairs
}

// settle adds a pause where a step starts work on a node and the next step would race with that work. A recorded case has no such race, so
// pairs of steps that were already consecutive in it are left alone.
func (m *mutation) settle(recorded map[[2]string]bool) {
	steps := m.steps()
	for i := len(steps) - 1; i > 0; i-- {
		first, next := &steps[i-1], &steps[i]
		node, busy := startsWork(first)
		nextWaits := next.Actor == "wait" || next.Actor == "agree"
		if !busy || recorded[[2]string{first.Text(), next.Text()}] || nextWaits {
			continue
		}
		steps = slices.Insert(steps, i, caserun.Idle(node, settleTime))
	}
	m.c.Sections[0].Steps = steps
}
