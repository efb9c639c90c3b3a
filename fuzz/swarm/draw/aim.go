package draw

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
)

// This file biases episodes toward (state, action) pairs that are not covered yet.

// aimedCalls limits the calls, from outside the episode's own commands, that are aimed at one state. More would destroy the data that the episode
// builds up.
const aimedCalls = 12

// unmet returns the indexes of the actions that are worth trying in the states that causes lead to. A seeded menu has learned nothing, and so returns
// every index.
func (e *episode) unmet(causes, actions []string) (indexes []int) {
	if !e.Seeded || causes == nil {
		return e.ledger.Unmet(causes, actions)
	}
	for i := range actions {
		indexes = append(indexes, i)
	}
	return indexes
}

// aim makes c call commands that have not yet run in a state that causes lead to. A command that may block or subscribe ends the batch.
func (e *episode) aim(c client, causes []string) {
	unmet := e.unmet(causes, e.tokens)
	e.Shuffle(len(unmet), func(i, j int) { unmet[i], unmet[j] = unmet[j], unmet[i] })
	forever, before := e.Forever, len(e.Steps)
	e.Forever = false
	for _, i := range unmet[:min(aimedCalls, len(unmet))] {
		d := e.all[i]
		if !e.admit(d) {
			continue
		}
		e.add(c, trace.Queue, e.Call(d)...)
		if d.Blocks || listens.MatchString(d.Name) {
			break
		}
	}
	e.Forever = forever
	if len(e.Steps) > before {
		e.Steps[len(e.Steps)-1].Verb = trace.Do
	}
}

// visitor returns a client that nothing else uses, and that has no mode yet.
func (e *episode) visitor(n trace.Role) client {
	e.visitors++
	return client{n, "v" + strconv.Itoa(e.visitors)}
}

// aimAtNode queries a node's state, and sends it commands that have not yet run in that state.
func (e *episode) aimAtNode(n trace.Role, cause string) (causes []string) {
	_, causes = e.queryNodeState(n, cause)
	if e.unmet(causes, e.tokens) != nil {
		c := e.visitor(n)
		if n != e.serving {
			e.add(c, trace.Queue, "READONLY")
		}
		e.aim(c, causes)
	}
	return causes
}

// aimAtMode is like aimAtNode for a connection in one mode. The function that it returns queries the state again, so that events can come in between.
func (e *episode) aimAtMode() (end func()) {
	modes := slices.DeleteFunc(e.allModes(), func(mode []string) bool { return listens.MatchString(mode[0]) })
	if len(modes) == 0 {
		return func() {}
	}
	c, mode := e.visitor(e.serving), pick(e, modes...)
	e.add(c, trace.Queue, mode...)
	isArgument := func(word string) bool { return strings.ContainsAny(word, "{@") }
	e.aim(c, e.queryClientState(c, strings.Join(slices.DeleteFunc(slices.Clone(mode), isArgument), " ")))
	return func() { e.queryClientState(c, "") }
}

// eventWithin picks an event to nest inside another. It often picks one that has not yet occurred in the states that causes lead to.
func (e *episode) eventWithin(causes []string) *event {
	var tokens []string
	for _, v := range e.possible {
		tokens = append(tokens, reach.EventToken(v.name))
	}
	if unmet := e.unmet(causes, tokens); unmet != nil && e.Chance(aimedEventChance) {
		return e.possible[pick(e, unmet...)]
	}
	return pick(e, e.chosenEvents...)
}
