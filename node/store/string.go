package store

import (
	"slices"
	"unsafe"
)

// room is the combined length of key and value up to which a string is embedded in its object's allocation.
const room = 24

// longString is the length from which a copy shares the bytes of a string. A shorter one is copied at once, because after sharing both sides
// would copy it for their first write.
const longString = 1 << 10

type small struct {
	Object
	room [room]byte // the key, then the value
}

// NewString returns a string to be put under a key, with a copy of val.
func NewString(key, val []byte) *Object {
	if len(key)+len(val) > room {
		return &Object{key: string(key), Str: append([]byte{}, val...)}
	}
	s := &small{}
	n := copy(s.room[:], key)
	s.key = unsafe.String(&s.room[0], n) // these bytes are never written again: Str starts after them
	s.Str = append(s.room[n:n], val...)
	return &s.Object
}

// Unshare gives a string memory of its own if a copy may have the same.
func (o *Object) Unshare() {
	if o.shared {
		o.Str, o.shared = slices.Clone(o.Str), false
	}
}

// SetString is Put with a copy of val. It reuses the memory of the existing string, unless that is much too large.
func (db *DB) SetString(key, val []byte, expire int64) {
	o := db.find(key)
	if !db.reusable(o, len(val)) {
		db.Put(key, NewString(key, val), expire)
		return
	}
	o.Str, o.Encoding = append(o.Str[:0], val...), Natural
	db.Resized(key)
	if !db.Limits.Frequency {
		o.used = db.fresh()
	}
	if o.expire != expire {
		db.SetExpire(o, expire)
	}
}

// reusable reports whether a value, which may be nil, is a string whose memory can be overwritten with size bytes and is not much too large.
func (db *DB) reusable(o *Object, size int) bool {
	if o == nil || o.Kind != String {
		return false
	}
	if o.shared {
		return false
	}
	if len(db.snapshots) > 0 { // a snapshot may still read the old value
		return false
	}
	fits, wastesLittle := size <= cap(o.Str), cap(o.Str) <= 2*size+room
	return fits && wastesLittle
}

// Recycle returns size bytes of any content, for a string that the caller is about to put under a key. They may be the memory of the key's
// present value, which must not be read afterward.
func (db *DB) Recycle(key []byte, size int) []byte {
	if o := db.find(key); size > room && db.reusable(o, size) { // a shorter string may be part of its object
		return o.Str[:size]
	}
	return make([]byte, size)
}
