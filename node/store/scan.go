package store

import "github.com/slotdiff/slotdiff/slot"

// Scan returns about count keys starting at a cursor, and the next cursor, which is 0 at the end. A key that exists from the first call to
// the last is returned at least once. A cursor has the slot in its low 14 bits, as in Redis, and above it the first 48 bits of a position
// in the slot's index.
func (db *DB) Scan(cursor uint64, count int) (next uint64, objects []*Object) {
	const slotBits, droppedBits = 14, 16
	first := int(cursor % slot.Count)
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

// ScanElements yields about count elements of a set, hash or sorted set starting at a cursor, and returns the next cursor, which is 0 at
// the end. A collection that is not a hash table is yielded all at once. An element that exists from the first call to the last is yielded
// at least once: the scan runs backward, and a deletion only moves the last element to an earlier position.
func (o *Object) ScanElements(cursor uint64, count int, f func(name string, val []byte, score float64)) uint64 {
	switch {
	case o.Kind == SortedSet && o.ZSet.large:
		return backwards(cursor, count, len(o.ZSet.members), func(i int) { f(o.ZSet.members[i].Member, nil, o.ZSet.members[i].Score) })
	case o.Kind == SortedSet:
		for _, m := range o.ZSet.All() {
			f(m.Member, nil, m.Score)
		}
	case o.Dict.form == table:
		return backwards(cursor, count, len(o.Dict.names), func(i int) { f(o.Dict.names[i], o.Dict.vals[i], 0) })
	default:
		for i, n := range o.Dict.names {
			f(n, o.Dict.vals[i], 0)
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
