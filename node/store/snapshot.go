package store

import "github.com/slotdiff/slotdiff/slot"

// Snapshot is a point-in-time view of the keyspace, read slot by slot while the DB keeps changing. It is copy-on-write: creating one is
// immediate, and a value is copied only if it changes while a snapshot that has it is open ([DB.Change]). Memory therefore grows by the
// full size of each value changed meanwhile.
//
// The objects that it returns are no longer modified, so another goroutine may read them.
type Snapshot struct {
	Keys, Expires int // the number of keys, and of those with an expiry

	db    *DB
	slots *slot.Set                     // the slots included; nil means all
	next  int                           // the first slot not yet returned
	kept  map[uint16]map[string]*Object // the old values of changed keys in later slots; nil for a key that was absent
	old   *[slot.Count]*index           // the tables of all slots, if the DB was flushed meanwhile
}

// Snapshot opens a snapshot. The caller must close it.
func (db *DB) Snapshot() *Snapshot {
	s := &Snapshot{Keys: db.size, Expires: db.expires.Len(), db: db, kept: map[uint16]map[string]*Object{}}
	db.snapshots = append(db.snapshots, s)
	db.age++
	return s
}

// Close ends a snapshot. The objects that it returned may change afterward, so nothing may still be reading them.
func (s *Snapshot) Close() {
	for i, x := range s.db.snapshots {
		if x == s {
			s.db.snapshots = append(s.db.snapshots[:i:i], s.db.snapshots[i+1:]...)
			return
		}
	}
}

// Next returns the keys of the next nonempty slot, including expired ones. It returns no objects at the end.
func (s *Snapshot) Next() (of uint16, objects []*Object) {
	for ; s.next < slot.Count; s.next++ {
		of = uint16(s.next)
		if !s.has(of) {
			continue
		}
		keys := s.db.slots[of]
		if s.old != nil {
			keys = s.old[of]
		}
		kept := s.kept[of]
		for _, o := range keys.all() {
			if _, changed := kept[o.key]; !changed {
				objects = append(objects, o)
			}
		}
		for _, o := range kept {
			if o != nil {
				objects = append(objects, o)
			}
		}
		if len(objects) > 0 {
			delete(s.kept, of)
			s.next++
			return of, objects
		}
	}
	return 0, nil
}

// keep saves the old value of a key that is about to change, if its slot has not been returned yet.
func (s *Snapshot) keep(of uint16, key string, o *Object) {
	if int(of) < s.next || s.old != nil || !s.has(of) {
		return
	}
	m := s.kept[of]
	if m == nil {
		m = map[string]*Object{}
		s.kept[of] = m
	}
	if _, noted := m[key]; !noted {
		m[key] = o
	}
}

// keep saves the old value of a key in every open snapshot.
func (db *DB) keep(of uint16, key string, o *Object) {
	for _, s := range db.snapshots {
		s.keep(of, key, o)
	}
}

// Shared reports whether a snapshot is open.
func (db *DB) Shared() bool { return len(db.snapshots) > 0 }

// Change must be called before a key's value or expiry is modified in place. If a snapshot may have the object, a copy replaces it in the
// DB, so objects that were looked up earlier are stale.
func (db *DB) Change(key []byte) {
	if len(db.snapshots) == 0 {
		return
	}
	of := slot.Of(key)
	o := db.find(key)
	if o == nil || o.age == db.age || !db.shared(of) {
		return
	}
	c, used := o.Clone(), o.used
	db.Put(key, c, o.expire)
	c.used = used
}
