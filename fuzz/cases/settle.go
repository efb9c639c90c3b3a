package cases

import (
	"regexp"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// settleTime is long enough for a handshake, which takes two ticks of a node's timer.
const settleTime = "700ms"

// startsWork matches a step after which a node continues on its own. One of its groups is the name of the node.
var startsWork = regexp.MustCompile(`(?i)^(?:(\w+)(?:/\w+)? CLUSTER (?:MEET|FAILOVER|MIGRATION IMPORT)\b|restart (\w+))`)

// successions returns the texts of every two steps that follow each other.
func successions(steps []scenario.Step) map[[2]string]bool {
	pairs := map[[2]string]bool{}
	for i := 1; i < len(steps); i++ {
		pairs[[2]string{steps[i-1].Text(), steps[i].Text()}] = true
	}
	return pairs
}

// settle adds a pause where a step starts work on a node and the next one would race with that work. A recorded case has no such race, so
// the successions that it had are left alone.
func (m *mutation) settle(recorded map[[2]string]bool) {
	steps := m.steps()
	for i := len(steps) - 1; i > 0; i-- {
		first, next := &steps[i-1], &steps[i]
		node := startsWork.FindStringSubmatch(first.Text())
		if node == nil || recorded[[2]string{first.Text(), next.Text()}] || next.Actor == "wait" || next.Actor == "agree" {
			continue
		}
		steps = slices.Insert(steps, i, idle(node[1]+node[2], settleTime))
	}
	m.c.Sections[0].Steps = steps
}
