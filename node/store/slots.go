package store

import (
	"slices"

	"github.com/slotdiff/slotdiff/slot"
)

// SnapshotOf is [DB.Snapshot] for the keys of some slots.
func (db *DB) SnapshotOf(slots *slot.Set) *Snapshot {
	s := db.Snapshot()
	of := *slots
	s.slots, s.Keys, s.Expires = &of, 0, 0
	for n := range of.All() {
		s.Keys += db.slots[n].len()
	}
	return s
}

// has reports whether the keys of a slot are in the snapshot.
func (s *Snapshot) has(n uint16) bool { return s.slots == nil || s.slots.Has(n) }

// shared reports whether an open snapshot has the keys of a slot.
func (db *DB) shared(n uint16) bool {
	return slices.ContainsFunc(db.snapshots, func(s *Snapshot) bool { return s.has(n) })
}

// maxReserve bounds the size hint that [DB.Await] accepts.
const maxReserve = 1 << 20

// Await announces how many keys of a slot are about to be added, so that its table is sized only once.
func (db *DB) Await(s uint16, keys int) {
	db.sizeHint.slot, db.sizeHint.keys = s, min(keys, maxReserve)
}

// ExpiresInSlot returns the number of keys in a slot that have an expiry.
func (db *DB) ExpiresInSlot(s uint16) int {
	n := 0
	if db.expires.Len() > 0 {
		for _, o := range db.slots[s].all() {
			n += int(min(o.expire, 1))
		}
	}
	return n
}

// ClearSlot deletes the keys of a slot and returns their number. Unlike [DB.DropSlot] it does not list them, so it is fast for many keys.
func (db *DB) ClearSlot(s uint16) int {
	keys := db.slots[s]
	if keys == nil {
		return 0
	}
	if db.shared(s) {
		for _, o := range keys.all() {
			db.keep(s, o.key, o)
		}
	}
	for _, o := range keys.all() {
		db.unlist(o)
	}
	db.dropIndex(s)
	db.count(s, -keys.size)
	return keys.size
}

// SomeKeys returns up to max keys of a slot, in no order.
func (db *DB) SomeKeys(s uint16, max int) []string {
	keys := make([]string, 0, min(max, db.CountInSlot(s)))
	for _, o := range db.slots[s].all() {
		if len(keys) == max {
			break
		}
		keys = append(keys, o.key)
	}
	return keys
}

// ExpireDueExcept is like [DB.ExpireDue], but skips the keys in the given slots.
func (db *DB) ExpireDueExcept(slots *slot.Set, now int64, max int) int {
	if db.KeepExpired {
		return 0
	}
	var due []*Object
	db.expires.Scan(func(o *Object) bool {
		if o.expired(now) && !slots.Has(slot.Of([]byte(o.key))) {
			due = append(due, o)
		}
		return o.expired(now) && len(due) < max
	})
	for _, o := range due {
		db.remove(o)
		if db.OnExpire != nil {
			db.OnExpire(o.key)
		}
	}
	return len(due)
}
