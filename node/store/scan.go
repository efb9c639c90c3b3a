package store

import "github.com/slotdiff/slotdiff/slot"

// Scan returns about count keys starting at a cursor, and the next cursor, which is 0 at the end. A key that exists from the first call to
// the last is returned at least once. A cursor has the slot in its low 14 bits, as in Redis, and above it the first 48 bits of a position
// in the slot's index.
func (db *DB) Scan(cursor uint64, count int) (next uint64, objects []*Object) {
	const slotBits, droppedBits = 14, 16
	first := int(cursor % slot.Count)
	objects = make([]*Object, 0, min(count, db.Len()))
	for s := db.used.Next(first); s >= 0; s = db.used.Next(s + 1) {
		from := uint64(0)
		if s == first {
			from = cursor >> slotBits << droppedBits
		}
		for position, o := range db.slots[s].ascend(from) {
			at := position>>droppedBits<<slotBits | uint64(s)
			if len(objects) >= count && at != next { // keys that share a cursor stay together
				return at, objects
			}
			next, objects = at, append(objects, o)
		}
	}
	return 0, objects
}

// Element is a member of a set or a sorted set, or a field of a hash.
type Element struct {
	Name   string
	Value  []byte  // of a field
	Expire int64   // of a field; zero means never
	Score  float64 // in a sorted set
}

// ScanElements yields about count elements of a set, hash or sorted set starting at a cursor, and returns the next cursor, which is 0 at
// the end. A collection that is not a hash table is yielded all at once. An element that exists from the first call to the last is yielded
// at least once: the scan runs backward, and a deletion only moves the last element to an earlier position.
func (o *Object) ScanElements(cursor uint64, count int, f func(Element)) uint64 {
	at := func(i int) {
		name, val := o.Dict().At(i)
		f(Element{Name: name, Value: val, Expire: o.Dict().TimeAt(i)})
	}
	switch {
	case o.Kind == SortedSet && o.form == table:
		members := o.body.zset.members
		return backwards(cursor, count, len(members), func(i int) { f(Element{Name: members[i].Member, Score: members[i].Score}) })
	case o.Kind == SortedSet:
		for m := range o.ZSet().Range(0, o.Len()) {
			f(Element{Name: m.Member, Score: m.Score})
		}
	case o.form == table:
		return backwards(cursor, count, o.Len(), at)
	default:
		for i := range o.Len() {
			at(i)
		}
	}
	return 0
}

// backwards calls f for count positions below the cursor, which is 0 at the start.
func backwards(cursor uint64, count, size int, f func(i int)) uint64 {
	i := size
	if cursor != 0 {
		i = int(min(cursor, uint64(size)))
	}
	for ; i > 0 && count > 0; count-- {
		i--
		f(i)
	}
	return uint64(i)
}
