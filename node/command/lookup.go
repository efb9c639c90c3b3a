package command

import "github.com/slotdiff/slotdiff/node/store"

// find is a look-up that counts as a hit or a miss.
func (e *Engine) find(key []byte) *store.Object {
	o := e.DB.Lookup(key, e.now)
	if o != nil && e.moves.AnyTrim() && e.awaitsTrim(key) {
		o = nil
	}
	if o == nil {
		e.stats.misses++
		e.event(missEvents, "keymiss", key)
	} else {
		e.stats.hits++
	}
	return o
}
