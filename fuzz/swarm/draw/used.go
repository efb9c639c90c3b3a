package draw

import (
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
)

// loadUsedState preloads the state of a server that has been in use. The state goes out as one pipeline of ordinary steps, so that a reduction can
// take it apart.
func (e *episode) loadUsedState() {
	if e.has("debug", feature.Debug) && e.Chance(keptExpiredChance) {
		e.operate(trace.Master, "DEBUG", "SET-ACTIVE-EXPIRE", "0")
	}
	e.load(used.Parts())
}

// load sends some parts of the state of package used to the node that serves the keys.
func (e *episode) load(parts []*used.Part) {
	loader := client{e.serving, "loader"}
	for _, part := range parts {
		e.keyCount += len(part.Keys)
		for _, command := range part.Commands {
			if e.knows(command) {
				e.add(loader, trace.Queue, command...)
				e.mark(reach.Mark{})
			}
		}
	}
	e.add(loader, trace.Do, "PING")
}

// usedKeys returns a few keys of the preloaded state for each group of the act, occasionally including one that has expired.
func (e *episode) usedKeys() map[string][]string {
	byPart, keys := map[string][]string{}, map[string][]string{}
	for _, part := range used.Parts() {
		byPart[part.Name] = part.Keys
	}
	for _, group := range e.Groups {
		for range min(e.Keys, len(byPart[group])) {
			keys[group] = append(keys[group], pick(e, byPart[group]...))
		}
		if e.Chance(expiredKeyChance) {
			keys[group] = append(keys[group], pick(e, byPart[used.Expired]...))
		}
	}
	return keys
}
