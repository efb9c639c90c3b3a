package store

import "github.com/slotdiff/slotdiff/slot"

// Sample calls f for up to n keys, starting at a random position. With volatile, it visits only keys with an expiry.
func (db *DB) Sample(n int, volatile bool, random func(n int) int, f func(o *Object)) {
	if volatile && n >= db.expires.Len() { // random draws would repeat some keys and miss others
		db.expires.Scan(func(o *Object) bool {
			f(o)
			return true
		})
		return
	}
	if volatile {
		for range n {
			if o, ok := db.expires.GetAt(random(db.expires.Len())); ok {
				f(o)
			}
		}
		return
	}
	n = min(n, db.size)
	from := random(slot.Count)
	for s := db.used.Next(from); n > 0; s = db.used.Next(s + 1) {
		if s < 0 {
			s = db.used.Next(0)
		}
		b := &db.slots[s].buckets
		for i, first := 0, random(b.len()); i < b.len() && n > 0; i++ {
			if o := b.at(uint(first+i) & b.mask).o; o != nil {
				f(o)
				n--
			}
		}
	}
}

// FirstToExpire returns the key that expires first among those for which may is true, or nil.
func (db *DB) FirstToExpire(may func(*Object) bool) (first *Object) {
	db.expires.Scan(func(o *Object) bool {
		if may(o) {
			first = o
		}
		return first == nil
	})
	return first
}

// Any returns a key, expired or not, chosen by r, which returns a number below its argument; nil if there is none.
func (db *DB) Any(r func(n int) int) *Object {
	if db.size == 0 {
		return nil
	}
	i := r(db.size)
	group := 0
	for ; i >= db.groupSizes[group]; group++ {
		i -= db.groupSizes[group]
	}
	s := db.used.Next(group * slotGroup)
	for ; i >= db.slots[s].size; s = db.used.Next(s + 1) {
		i -= db.slots[s].size
	}
	if x := db.slots[s]; x.size > SmallSlot {
		return x.next(uint(r(x.buckets.len())))
	}
	return db.inSlot(uint16(s))[i]
}

// SmallSlot is the number of keys up to which it is cheap to sort a slot. A choice among sorted keys is the same in every run.
const SmallSlot = 128
