package store

import "math/rand/v2"

// Access controls how the keyspace tracks the use of values. Like Redis, it keeps either LRU or LFU data, as the eviction policy requires.
type Access struct {
	// Quiet disables the tracking, so that a lookup does not count as an access.
	Quiet bool
	// Now is the time in seconds.
	Now uint32
}

// used is the LRU time in seconds. With [Limits.Frequency], it is the LFU state instead: the minute of the last access, above an 8-bit
// logarithmic counter.
type used uint32

// firstCount is the LFU counter of a new value (server.h:LFU_INIT_VAL).
const firstCount = 5

func (db *DB) fresh() used {
	if db.Limits.Frequency {
		return used(db.minute()<<8 | firstCount)
	}
	return used(db.Access.Now)
}

// use records an access to a value. Mirrors db.c:updateLFU.
func (db *DB) use(o *Object) {
	switch {
	case db.Access.Quiet || db.Limits.Changes:
	case !db.Limits.Frequency:
		o.used = used(db.Access.Now)
	default:
		n := db.Count(o)
		if base := max(n-firstCount, 0) * db.Limits.LogFactor; n < 255 && rand.Float64()*float64(base+1) < 1 {
			n++
		}
		db.SetCount(o, n)
	}
}

// Changed records that the value of a key, if it exists, was modified.
func (db *DB) Changed(key string) {
	if db.Limits.Changes {
		if o := db.Held(key); o != nil {
			o.used = used(db.Access.Now)
		}
	}
}

func (db *DB) minute() uint32 { return db.Access.Now / 60 & 0xffff }

// Idle returns the seconds since a value was last accessed.
func (db *DB) Idle(o *Object) int64 { return max(int64(db.Access.Now)-int64(o.used), 0) }

// SetIdle sets a value's idle time.
func (db *DB) SetIdle(o *Object, seconds int64) {
	o.used = used(max(int64(db.Access.Now)-seconds, 0))
}

// Count returns a value's LFU counter: roughly the logarithm of its accesses, decaying over time. Mirrors evict.c:LFUDecrAndReturn.
func (db *DB) Count(o *Object) int {
	elapsed := int(uint16(db.minute() - uint32(o.used>>8)))
	if db.Limits.DecayTime > 0 {
		return max(int(o.used&255)-elapsed/db.Limits.DecayTime, 0)
	}
	return int(o.used & 255)
}

// SetCount sets a value's LFU counter, which is at most 255.
func (db *DB) SetCount(o *Object, n int) { o.used = used(db.minute()<<8 | uint32(n)) }
