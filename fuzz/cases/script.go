package cases

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// step returns a step from its first line. The line is ours, or consists of words of a valid case.
func step(format string, args ...any) scenario.Step {
	actor, rest, _ := strings.Cut(fmt.Sprintf(format, args...), " ")
	words, _, err := scenario.ParseWords(rest)
	if err != nil {
		panic(fmt.Sprintf("cases: step %q: %v", rest, err))
	}
	return scenario.Step{Actor: actor, Words: words}
}

// await returns a step that waits until a node gives an answer of one line.
func await(node, query, answer string) scenario.Step {
	st := step("wait %s within=%s", node, maxWait)
	st.Input, st.Expect = []string{query}, []string{answer}
	return st
}

// awaitLong is await for a condition that has to come true on both sides.
func awaitLong(node, query, answer string) scenario.Step {
	st := await(node, query, answer)
	st.SetOption("within", maxSweepWait.String())
	return st
}

// idle returns a step that lets time pass.
func idle(node, duration string) scenario.Step {
	st := step("hold %s/idle for=%s", node, duration)
	st.Input = []string{"PING"}
	return st
}

// ownLine returns the line about itself in the nodes.conf that a node starts with.
func ownLine(op *runner.StartNode) (client.NodeLine, bool) {
	for _, text := range op.Lines {
		if l, ok := client.ParseNodeLine(text); ok && l.Flags[0] == "myself" {
			return l, true
		}
	}
	return client.NodeLine{}, false
}

// afterActors returns the index of the first step after which no node or puppet starts.
func afterActors(steps []scenario.Step) (first int) {
	for i := range steps {
		if a := steps[i].Actor; a == "node" || a == "puppet" {
			first = i + 1
		}
	}
	return first
}

// withSnapshot returns a case that ends with a full snapshot, or the case as it is if the target cannot run that.
func (e *Engine) withSnapshot(c *scenario.Case) *scenario.Case {
	if steps := c.StepList(); steps[len(steps)-1].Text() == "snapshot" {
		return c
	}
	longer := c.Clone()
	last := &longer.Sections[len(longer.Sections)-1]
	last.Steps = append(last.Steps, runner.FullSnapshotStep())
	longer.Header.Deadline = c.Deadline() + maxWait
	if valid, err := runner.Validate(longer); err == nil && e.runs(valid) {
		return valid
	}
	return c
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }
