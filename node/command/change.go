package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/store"
)

// assign puts a value in the place of what a key holds. Mirrors db.c:setKeyByLink, but for keyModified.
func (e *Engine) assign(key []byte, o *store.Object, expire int64) {
	if e.events == 0 {
		e.DB.Put(key, o, expire)
		return
	}
	old := e.DB.Held(string(key))
	e.DB.Put(key, o, expire)
	if old == nil {
		e.event(newEvents, "new", key)
	} else {
		e.overwritten(key, old, o)
	}
}

// renew puts a value under a key that was deleted for it, and tells so by the name of what was done. Mirrors db.c:renameGenericCommand.
func (e *Engine) renew(key []byte, o *store.Object, expire int64, done func()) {
	old := e.DB.Lookup(key, e.now)
	e.DB.Put(key, o, expire)
	e.event(newEvents, "new", key)
	e.touched(key)
	done()
	if old != nil {
		e.overwritten(key, old, o)
	}
	e.signal(key, o)
}

func (e *Engine) overwritten(key []byte, old, o *store.Object) {
	e.event(overwriteEvents, "overwritten", key)
	if old.Kind != o.Kind {
		e.event(typeEvents, "type_changed", key)
	}
}

// store puts the result of a command under its destination, where an empty one, nil, deletes what is there. Mirrors the end of
// t_set.c:sinterGenericCommand and its kin.
func (e *Engine) store(dst []byte, o *store.Object, class eventClass, name string) {
	if o != nil {
		e.assign(dst, o, 0)
		e.touched(dst)
		e.event(class, name, dst)
		e.signal(dst, o)
	} else if e.DB.Lookup(dst, e.now) != nil {
		e.DB.Delete(dst)
		e.deleted(dst)
	}
}

// touched says that the running command has changed a key: for those who watch it, for save points and for the journal.
// Mirrors db.c:keyModified with a higher server.dirty.
func (e *Engine) touched(key []byte) { e.touchedBy(key, 1) }

// touchedBy is touched for a command that counts as n changes. With 0 the key is signalled, but nobody repeats the command.
func (e *Engine) touchedBy(key []byte, n int) {
	e.signalWatchers(key)
	e.dirtied(n)
}

// deleted is touched for a key that the command has deleted.
func (e *Engine) deleted(key []byte) {
	e.touched(key)
	e.event(genericEvents, "del", key)
}

// shrunk ends a command that has taken elements out of a collection, whose size is what is left: an empty one goes.
func (e *Engine) shrunk(key []byte, size, removed int, class eventClass, name string) {
	e.event(class, name, key)
	if size == 0 {
		e.DB.Delete(key)
		e.event(genericEvents, "del", key)
	}
	e.touchedBy(key, removed)
}

// dirtied counts changes, for save points and for the journal. Mirrors server.dirty.
func (e *Engine) dirtied(n int) {
	e.saves.changes += int64(n)
	e.journal.changed = e.journal.changed || n > 0
}

// signalWatchers tells those who watch a key, or may have a copy of it, that it is another. Mirrors db.c:keyModified.
func (e *Engine) signalWatchers(key []byte) {
	e.DB.Resized(key)
	e.dirtyWatchers(key)
	if e.tracking.keys != nil {
		by := e.running
		if e.script != nil {
			by = nil
		}
		e.invalidate(key, by)
	}
}

// dirtyWatchers makes the transactions fail that watch a key. Mirrors multi.c:touchWatchedKey: setting the flag on each is the same in
// any order.
func (e *Engine) dirtyWatchers(key []byte) {
	if e.DB.Limits.Changes {
		e.DB.Changed(string(key))
	}
	if len(e.waiting) > 0 {
		e.signalGone(key)
	}
	for c := range e.watchers[string(key)] {
		if c.watched[string(key)] && !e.DB.Holds(string(key)) {
			c.watched[string(key)] = false // it had expired when WATCH saw it: nothing changed
			continue
		}
		c.flags |= dirtyCAS
	}
}

// touchedAll says that the whole keyspace is about to be emptied; only keys that are there count.
// Mirrors multi.c:touchAllWatchedKeysInDb.
func (e *Engine) touchedAll() {
	for k, clients := range e.waiting {
		if slices.ContainsFunc(clients, waitsForGone) {
			e.pushed = append(e.pushed, k) // served when the keys are gone
		}
	}
	for k, clients := range e.watchers {
		if !e.DB.Holds(k) {
			continue
		}
		for c := range clients {
			if c.watched[k] {
				c.watched[k] = false // it had expired when WATCH saw it: nothing changes
			} else {
				c.flags |= dirtyCAS
			}
		}
	}
	e.invalidateAll()
	e.dirtied(e.DB.Len())
}

// lapsed says that a key is gone because its time is over. It comes before what the running command does.
// Mirrors db.c:deleteExpiredKeyAndPropagate.
func (e *Engine) lapsed(key []byte) {
	e.stats.expired++
	e.event(expiredEvents, "expired", key)
	e.dirtyWatchers(key)
	e.invalidate(key, nil)
	e.also(e.deletion("lazyfree-lazy-expire"), key)
	if e.running == nil {
		e.commit()
	}
}

// Keep says that the memory of an argument of the next command is nobody else's, so that a long value may stay where it is.
func (e *Engine) Keep(arg []byte) {
	if e.lent = arg; len(arg) < worthKeeping {
		e.lent = nil
	}
}

// worthKeeping is from how many bytes on a value is not copied if it need not be.
const worthKeeping = 64 << 10
