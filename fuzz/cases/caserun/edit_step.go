package caserun

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// Step formats and parses the first line of a step. It panics on a syntax error, so the text must come from our code or from a valid case.
func Step(format string, args ...any) scenario.Step {
	actor, rest, _ := strings.Cut(fmt.Sprintf(format, args...), " ")
	words, _, err := scenario.ParseWords(rest)
	if err != nil {
		panic(fmt.Sprintf("caserun: step %q: %v", rest, err))
	}
	return scenario.Step{Actor: actor, Words: words}
}

// Await returns a step that polls a node with query until it gives the one-line answer, for at most [MaxWait].
func Await(node, query, answer string) scenario.Step {
	st := Step("wait %s within=%s", node, MaxWait)
	st.Input, st.Expect = []string{query}, []string{answer}
	return st
}

// AwaitLong is [Await] with [MaxLongWait], for a condition that must become true on both sides.
func AwaitLong(node, query, answer string) scenario.Step {
	st := Await(node, query, answer)
	st.SetOption("within", MaxLongWait.String())
	return st
}

// Idle returns a step that lets time pass.
func Idle(node, duration string) scenario.Step {
	st := Step("hold %s/idle for=%s", node, duration)
	st.Input = []string{"PING"}
	return st
}

// OwnLine returns the "myself" line of the nodes.conf that a node starts with.
func OwnLine(op *verb.StartNode) (client.NodeLine, bool) {
	for _, text := range op.Lines {
		if l, ok := client.ParseNodeLine(text); ok && l.Flags[0] == "myself" {
			return l, true
		}
	}
	return client.NodeLine{}, false
}

// AfterActors returns the index just past the last step that starts a node or puppet.
func AfterActors(steps []scenario.Step) (first int) {
	for i := range steps {
		if a := steps[i].Actor; a == "node" || a == "puppet" {
			first = i + 1
		}
	}
	return first
}

// Pipeline returns the steps that send commands on a connection and read their replies.
func Pipeline(conn string, lines ...string) []scenario.Step {
	send := Step("%s send %s", conn, lines[0])
	send.Input = lines[1:]
	return []scenario.Step{send, Step("%s recv count=%d within=%s", conn, len(lines), MaxLongWait)}
}
