package store

// listFields schedules the check for a hash's expired fields.
func (db *DB) listFields(o *Object) {
	if o.NextField() == 0 {
		if t := o.Dict().Next(); t != Never {
			o.body.dict.nextCheck = t
		}
	}
	if o.NextField() != 0 {
		db.fields.Set(o)
	}
}

// slack is how late the DB may check for expired fields, in ms, so that not every new expiry time reschedules the hash
// (HASH_NEW_EXPIRE_DIFF_THRESHOLD).
const slack = 4000

// FieldsTimed must be called after field expiry times have changed. first is the earliest of the old and new times. Mirrors
// t_hash.c:hashTypeSetExDone.
func (db *DB) FieldsTimed(o *Object, first int64) {
	before := o.NextField()
	if before == 0 {
		before = Never
	}
	if before < first || o.Dict().Len() == 0 {
		return
	}
	if t := o.Dict().Next(); max(t, before)-min(t, before) >= slack {
		db.schedule(o, t)
	}
}

// Timeless must be called after fields were removed from a hash. If no field with an expiry time is left, it unschedules the hash.
func (db *DB) Timeless(o *Object) {
	if o.NextField() != 0 && o.Dict().Next() == Never {
		db.schedule(o, Never)
	}
}

func (db *DB) schedule(o *Object, t int64) {
	if o.NextField() != 0 {
		db.fields.Delete(o)
		o.body.dict.nextCheck = 0
	}
	if t != Never {
		o.body.dict.nextCheck = t
		db.fields.Set(o)
	}
}

// NextField returns when the DB next checks a hash for expired fields, or 0 for never.
func (o *Object) NextField() int64 {
	if o.Kind != Hash || o.body.dict == nil {
		return 0
	}
	return o.body.dict.nextCheck
}

// WithFields returns the number of hashes that have fields with a time to live.
func (db *DB) WithFields() int { return db.fields.Len() }

// TakeFields removes up to most expired fields of a hash, and returns their names. Mirrors t_hash.c:hashTypeExpire.
func (db *DB) TakeFields(o *Object, now int64, most int) []string {
	names := o.Dict().TakeDue(now, most)
	db.schedule(o, o.Dict().Next())
	return names
}

// DueFields returns up to most hashes whose check for expired fields is due.
func (db *DB) DueFields(now int64, most int) []*Object {
	var out []*Object
	if db.fields.Len() == 0 {
		return nil
	}
	db.fields.Scan(func(o *Object) bool {
		if o.NextField() > now || len(out) == most {
			return false
		}
		out = append(out, o)
		return true
	})
	return out
}
