// Package avoided recognizes the inputs at which the bundled node's core avoids a bug of Redis: when a peer has moved to another address, and in
// elections and failovers. The table of known bugs has a row for each kind of such input. From such an input on, the core no longer predicts a
// server with that bug, so fuzzers hold the input back.
//
// Invariant: a [Watch] checks the conditions of each row itself, and does not ask the core whether it has avoided the bug. A core that departs from
// Redis under other conditions is therefore still compared.
package avoided

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Watch observes one instance of the bundled node's core from its start.
type Watch struct {
	moves     moves
	failovers failovers
}

// Start returns the watch of a new core.
func Start(core *cluster.Node, now cluster.Time) *Watch {
	return &Watch{moves: watchMoves(core, now), failovers: watchFailovers(core)}
}

// Clone returns the watch for a clone of the core.
func (w *Watch) Clone() *Watch {
	c := *w
	c.moves.lost = slices.Clone(w.moves.lost)
	return &c
}

// Before must be called before the core processes an event.
func (w *Watch) Before(core *cluster.Node, now cluster.Time, ev cluster.Event) {
	w.moves.before(core, now, ev)
	w.failovers.before(core, ev)
}

// After must be called with the effects of the event that was given to [Watch.Before]. It returns the name of the bug that Redis would show at the
// event, or "".
func (w *Watch) After(core *cluster.Node, now, nodeTimeout cluster.Time, effects []cluster.DataOp) string {
	return cmp.Or(w.moves.after(core, now, nodeTimeout, effects), w.failovers.after(core))
}
