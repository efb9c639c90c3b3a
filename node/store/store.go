// Package store is the keyspace of a cluster node: database 0, its values, their
// expiry and an index of keys by slot. Time is an argument everywhere, in
// milliseconds of Unix time.
//
// It is not safe for concurrent use, and knows nothing of replies or redirection.
package store

import (
	"cmp"
	"hash/maphash"
	"slices"

	"github.com/tidwall/btree"

	"github.com/slotdiff/slotdiff/slot"
)

// DB is the keyspace. The zero DB is not usable; use New.
type DB struct {
	// KeepExpired leaves expired keys in place, invisible, as a replica does
	// until its master deletes them.
	KeepExpired bool
	// ShowExpired lets Lookup and Peek find expired keys. It is set for commands from a master or the AOF, which delete expired keys
	// explicitly.
	ShowExpired bool
	// OnExpire, if set, is called for every key that a lookup or ExpireDue deletes.
	OnExpire func(key string)
	// Limits decides how values are encoded from now on. Change its fields, not the pointer.
	Limits *Limits
	// Access controls LRU and LFU tracking.
	Access Access

	small      *body              // the body of every small collection
	slots      [slot.Count]*index // nil for an empty slot
	used       slot.Set
	size       int
	groupSizes [slot.Count / slotGroup]int // the number of keys in each group of slots
	expires    *btree.BTreeG[*Object]
	fields     *btree.BTreeG[*Object] // hashes, by their next check for expired fields
	idempotent map[string]struct{}    // the keys of streams that track idempotent IDs
	seed       maphash.Seed

	census       census
	prefetchSink int // a sink that keeps prefetches from being optimized away

	snapshots []*Snapshot // the open ones
	age       uint32      // the number of snapshots taken so far

	sizeHint struct { // the pending size hint for a slot's table
		slot uint16
		keys int
	}
}

// New returns an empty keyspace.
func New() *DB {
	limits := DefaultLimits
	return &DB{
		Limits: &limits,
		small:  &body{limits: &limits},
		expires: btree.NewBTreeGOptions(func(a, b *Object) bool {
			return a.expire < b.expire || a.expire == b.expire && a.key < b.key
		}, btree.Options{NoLocks: true}),
		fields: btree.NewBTreeGOptions(func(a, b *Object) bool {
			return a.NextField() < b.NextField() || a.NextField() == b.NextField() && a.key < b.key
		}, btree.Options{NoLocks: true}),
		idempotent: map[string]struct{}{},
		seed:       maphash.MakeSeed(),
	}
}

// Len returns the number of keys, expired ones that are still there included.
func (db *DB) Len() int { return db.size }

// Expires returns the number of keys with an expiry.
func (db *DB) Expires() int { return db.expires.Len() }

// hash returns the hash by which an index finds a key.
func (db *DB) hash(key []byte) uint32 { return uint32(maphash.Bytes(db.seed, key)) }

// find returns the object of a key, expired or not.
func (db *DB) find(key []byte) *Object {
	db.census.last = db.slots[slot.Of(key)].get(db.hash(key), key)
	return db.census.last
}

// Peek returns the value of a key without deleting an expired one; nil if there
// is none.
func (db *DB) Peek(key []byte, now int64) *Object {
	o := db.find(key)
	if o == nil || o.expired(now) && !db.ShowExpired {
		return nil
	}
	return o
}

// Lookup is Peek, but deletes a key that has expired.
func (db *DB) Lookup(key []byte, now int64) *Object {
	o := db.find(key)
	if o == nil {
		return nil
	}
	if db.ShowExpired || !o.expired(now) {
		db.use(o)
		return o
	}
	if !db.KeepExpired {
		db.remove(o)
		if db.OnExpire != nil {
			db.OnExpire(o.key)
		}
	}
	return nil
}

// Holds reports whether a key exists, expired or not.
func (db *DB) Holds(key string) bool { return db.Held(key) != nil }

// Held returns the value of a key, expired or not, or nil.
func (db *DB) Held(key string) *Object {
	return db.find([]byte(key))
}

// Put stores o under key and replaces what is there. The expiry is expire, 0 for
// none. The DB owns o from now on.
func (db *DB) Put(key []byte, o *Object, expire int64) {
	s, hash := slot.Of(key), db.hash(key)
	x := db.slots[s]
	if x == nil {
		x = &index{}
		if db.sizeHint.slot == s {
			x.reserve(db.sizeHint.keys)
		}
		db.slots[s] = x
		db.census.buckets += x.buckets.len()
		db.used.Add(s)
	}
	if o.key != string(key) {
		o.key = string(key)
	}
	var old *Object
	if x.size > 0 {
		old = x.get(hash, key)
	}
	if len(db.snapshots) > 0 {
		db.keep(s, o.key, old)
	}
	if o.isLoose() {
		o.settle(db.Limits)
	}
	if o.isSmall() {
		o.body = db.small
	}
	o.used = db.fresh()
	if old != nil {
		db.unlist(old)
		if db.Limits.Frequency {
			o.used = old.used
		}
	} else {
		db.count(s, 1)
	}
	o.expire, o.age = expire, db.age
	db.census.buckets -= x.buckets.len()
	x.put(hash, o)
	db.census.buckets += x.buckets.len()
	db.census.add(o)
	if expire != 0 {
		db.expires.Set(o)
	}
	if o.Kind == Stream && o.Stream().Producers != nil {
		db.Name(o.key)
	}
	if o.Kind == Hash {
		db.listFields(o)
	}
}

// unlist takes an object out of the census and the indexes of expiry times.
func (db *DB) unlist(o *Object) {
	db.census.remove(o)
	if o.expire != 0 {
		db.expires.Delete(o)
	}
	if o.NextField() != 0 {
		db.fields.Delete(o)
	}
}

// SetExpire sets the expiry time of o. Zero clears it.
func (db *DB) SetExpire(o *Object, expire int64) {
	if o.expire != 0 {
		db.expires.Delete(o)
	}
	db.census.addExpiry(o.expire, -1)
	db.census.addExpiry(expire, 1)
	o.expire = expire
	if expire != 0 {
		db.expires.Set(o)
	}
}

// Delete removes a key and reports whether it was there, expired or not.
func (db *DB) Delete(key []byte) bool {
	o := db.find(key)
	if o == nil {
		return false
	}
	db.remove(o)
	return true
}

func (db *DB) remove(o *Object) {
	s := slot.Of([]byte(o.key))
	if len(db.snapshots) > 0 {
		db.keep(s, o.key, o)
	}
	x := db.slots[s]
	db.census.buckets -= x.buckets.len()
	x.remove(uint32(maphash.String(db.seed, o.key)), o.key)
	db.census.buckets += x.buckets.len()
	if x.size == 0 {
		db.dropIndex(s)
	}
	db.unlist(o)
	db.count(s, -1)
}

// dropIndex marks a slot as empty.
func (db *DB) dropIndex(s uint16) {
	db.census.buckets -= db.slots[s].buckets.len()
	db.slots[s] = nil
	db.used.Remove(s)
}

// slotGroup is the number of consecutive slots whose keys are counted together, so that a random key is found without visiting every slot.
const slotGroup = 128

// count notes that a slot has n more keys.
func (db *DB) count(s uint16, n int) {
	db.size += n
	db.groupSizes[s/slotGroup] += n
}

// Flush removes all keys.
func (db *DB) Flush() {
	for _, s := range db.snapshots {
		if s.old == nil {
			old := db.slots
			s.old = &old
		}
	}
	db.slots = [slot.Count]*index{}
	db.used = slot.Set{}
	db.size, db.census = 0, census{}
	clear(db.groupSizes[:])
	db.expires.Clear()
	db.fields.Clear()
}

// Populated returns the slots that hold a key.
func (db *DB) Populated() slot.Set { return db.used }

// CountInSlot returns the number of keys of a slot.
func (db *DB) CountInSlot(s uint16) int { return db.slots[s].len() }

// KeysInSlot returns up to max keys of a slot, sorted.
func (db *DB) KeysInSlot(s uint16, max int) []string {
	keys := make([]string, 0, db.CountInSlot(s))
	for _, o := range db.slots[s].all() {
		keys = append(keys, o.key)
	}
	slices.Sort(keys)
	return keys[:min(max, len(keys))]
}

// inSlot returns the objects of a slot, sorted by their keys.
func (db *DB) inSlot(s uint16) []*Object {
	list := make([]*Object, 0, db.CountInSlot(s))
	for _, o := range db.slots[s].all() {
		list = append(list, o)
	}
	slices.SortFunc(list, func(a, b *Object) int { return cmp.Compare(a.key, b.key) })
	return list
}

// DropSlot deletes the keys of a slot and returns them, sorted.
func (db *DB) DropSlot(s uint16) []string {
	list := db.inSlot(s)
	keys := make([]string, len(list))
	for i, o := range list {
		keys[i] = o.key
		db.remove(o)
	}
	return keys
}

// ExpireDue deletes up to max keys that have expired and returns how many.
func (db *DB) ExpireDue(now int64, max int) int {
	if db.KeepExpired {
		return 0
	}
	n := 0
	for ; n < max; n++ {
		o, ok := db.expires.Min()
		if !ok || !o.expired(now) {
			break
		}
		db.remove(o)
		if db.OnExpire != nil {
			db.OnExpire(o.key)
		}
	}
	return n
}

// Each calls f for every key that has not expired, or for all with ShowExpired, by slot, sorted within it.
func (db *DB) Each(now int64, f func(o *Object)) {
	for s := db.used.Next(0); s >= 0; s = db.used.Next(s + 1) {
		db.EachInSlot(uint16(s), now, f)
	}
}

// EachInSlot is [DB.Each] for one slot.
func (db *DB) EachInSlot(s uint16, now int64, f func(o *Object)) {
	for _, o := range db.inSlot(s) {
		if db.ShowExpired || !o.expired(now) {
			f(o)
		}
	}
}
