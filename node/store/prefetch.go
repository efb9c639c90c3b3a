package store

import "github.com/slotdiff/slotdiff/slot"

// MaxPrefetch is the most keys that one prefetch handles.
const MaxPrefetch = 16

// Prefetch prefetches the values of keys that are about to be looked up into the CPU cache. The loads are independent, so together they take
// little longer than one.
func (db *DB) Prefetch(keys [][]byte) {
	var at [MaxPrefetch]struct {
		x    *index
		hash uint32
		o    *Object
	}
	list := at[:min(len(keys), MaxPrefetch)]
	for i := range list {
		list[i].x, list[i].hash = db.slots[slot.Of(keys[i])], db.hash(keys[i])
	}
	for i := range list {
		if l := &list[i]; l.x.len() > 0 {
			b := &l.x.buckets
			l.o = b.at(b.home(l.hash)).o // nearly always the key's own object
		}
	}
	n := 0
	for i := range list {
		if o := list[i].o; o != nil {
			n += len(o.key) + len(o.Str)
		}
	}
	db.prefetchSink = n // keeps the compiler from removing the loads
}
