package store

import "github.com/slotdiff/slotdiff/slot"

// Snapshot is the keyspace as it was at one moment, given out slot by slot while the DB goes on. Making one takes no time: a value
// is copied only when it changes while a snapshot that has it is open ([DB.Change]), so that memory grows by what is changed
// meanwhile, whole values at a time.
//
// The objects that it gives out may be read by another goroutine: nobody changes them any more.
type Snapshot struct {
	Keys, Expires int // how many there are

	db   *DB
	of   *slot.Set                     // whose keys it has, nil: all
	next int                           // slots from here on are still to come
	kept map[uint16]map[string]*Object // of those, keys as they were before they changed; nil: there was none
	old  *[slot.Count]*index           // all slots, where the DB was flushed meanwhile
}

// Snapshot makes one, to be closed.
func (db *DB) Snapshot() *Snapshot {
	s := &Snapshot{Keys: db.size, Expires: db.expires.Len(), db: db, kept: map[uint16]map[string]*Object{}}
	db.snapshots = append(db.snapshots, s)
	db.age++
	return s
}

// Close ends a snapshot. The objects that it gave out stay as they are if nothing reads them any more.
func (s *Snapshot) Close() {
	for i, x := range s.db.snapshots {
		if x == s {
			s.db.snapshots = append(s.db.snapshots[:i:i], s.db.snapshots[i+1:]...)
			return
		}
	}
}

// Next gives out the keys of the next slot that had any, expired ones too; none: there is no more.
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

// keep notes what a key of a slot to come is before that changes.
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

// keep tells every snapshot what a key is before that changes.
func (db *DB) keep(of uint16, key string, o *Object) {
	for _, s := range db.snapshots {
		s.keep(of, key, o)
	}
}

// Shared reports whether a snapshot is open.
func (db *DB) Shared() bool { return len(db.snapshots) > 0 }

// Change must be called before the value of a key, or its expiry, is changed in place: where a snapshot may have the object, a copy
// takes its place in the DB. Objects that were looked up before are not those of the DB any more.
func (db *DB) Change(key []byte) {
	if len(db.snapshots) == 0 {
		return
	}
	of := slot.Of(key)
	o := db.find(key)
	if o == nil || o.age == db.age || !db.shared(of) {
		return
	}
	c, used := o.fork(), o.used
	db.Put(key, c, o.expire)
	c.used = used
}
