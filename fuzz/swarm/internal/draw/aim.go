package draw

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/reach"
)

// This file draws toward the pairs that have not met yet.

// aimedCalls is how many calls a moment gets from outside the episode's commands. More would undo what those build up.
const aimedCalls = 12

// unmet returns the indexes of the actions that are worth trying after some causes. A seeded menu has learned nothing, and so takes all.
func (e *episode) unmet(causes, actions []string) (indexes []int) {
	if !e.Seeded || causes == nil {
		return e.ledger.Unmet(causes, actions)
	}
	for i := range actions {
		indexes = append(indexes, i)
	}
	return indexes
}

// aim has a client call commands that have not met a state to which some causes lead. One that may block or listen comes last.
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

// aimAtNode looks at a node, and sends it what its states have not met.
func (e *episode) aimAtNode(n trace.Role, cause string) (causes []string) {
	_, causes = e.lookAtNode(n, cause)
	if e.unmet(causes, e.tokens) != nil {
		c := e.visitor(n)
		if n != e.serving {
			e.add(c, trace.Queue, "READONLY")
		}
		e.aim(c, causes)
	}
	return causes
}

// aimAtMode does the same for a connection in one mode. The function that it returns looks again, so that events can come in between.
func (e *episode) aimAtMode() (end func()) {
	modes := slices.DeleteFunc(e.allModes(), func(mode []string) bool { return listens.MatchString(mode[0]) })
	if len(modes) == 0 {
		return func() {}
	}
	c, mode := e.visitor(e.serving), pick(e, modes...)
	e.add(c, trace.Queue, mode...)
	isArgument := func(word string) bool { return strings.ContainsAny(word, "{@") }
	e.aim(c, e.lookAtClient(c, strings.Join(slices.DeleteFunc(slices.Clone(mode), isArgument), " ")))
	return func() { e.lookAtClient(c, "") }
}

// eventWithin returns the event that falls into a moment. Often it is one that has not met the moment's states.
func (e *episode) eventWithin(causes []string) *event {
	var tokens []string
	for _, v := range e.possible {
		tokens = append(tokens, reach.EventToken(v.name))
	}
	if unmet := e.unmet(causes, tokens); unmet != nil && e.Chance(aimedEventChance) {
		return e.possible[pick(e, unmet...)]
	}
	return pick(e, e.happenings...)
}
