package store

import (
	"math"
	"slices"

	"github.com/tidwall/btree"
)

// timedField is a field with an expiry time.
type timedField struct {
	when int64
	name string
}

// NewHash returns an empty hash.
func (db *DB) NewHash() *Object {
	return &Object{Kind: Hash, Dict: &Dict{limits: db.Limits, form: packed}}
}

// ExpectFields converts a hash's encoding, if necessary, before the given names and values are set. They may be in any order, and some may
// exist already. Mirrors t_hash.c:hashTypeTryConversion.
func (d *Dict) ExpectFields(words [][]byte) {
	if d.form == table {
		return
	}
	if len(words)/2 > d.limits.HashEntries || slices.ContainsFunc(words, func(w []byte) bool { return len(w) > d.limits.HashValue }) {
		d.convertToTable()
	}
}

// SetField sets a field of a hash in a keyspace, and reports whether it is new. It clears the field's expiry time unless keep is true.
// Mirrors t_hash.c:hashTypeSet.
func (d *Dict) SetField(name, val []byte, keep bool) bool {
	if d.form != table && max(len(name), len(val)) > d.limits.HashValue {
		d.convertToTable()
	}
	i := d.find(name)
	if i >= 0 {
		d.vals[i] = slices.Clone(val)
		if d.times != nil && !keep {
			d.SetTime(name, 0)
		}
		return false
	}
	d.insert(len(d.names), string(name), slices.Clone(val))
	if d.form != table && len(d.names) > d.limits.HashEntries {
		d.convertToTable()
	}
	return true
}

// KeepTimes prepares a hash for fields with a time to live. Mirrors t_hash.c:hashTypeSetExInit.
func (d *Dict) KeepTimes() {
	if d.times == nil {
		d.times = make([]int64, len(d.names), len(d.names)+1)
		d.schedule()
	}
}

// Time returns a field's expiry time, or 0 if it has none, and whether the field exists.
func (d *Dict) Time(name []byte) (when int64, ok bool) {
	i := d.find(name)
	if i < 0 || d.times == nil {
		return 0, i >= 0
	}
	return d.times[i], true
}

// TimeAt returns the expiry time of the field at a position below Len, or 0 if it has none.
func (d *Dict) TimeAt(i int) int64 {
	if d.times == nil {
		return 0
	}
	return d.times[i]
}

// SetTime sets the expiry time of an existing field; 0 clears it. A listpack is kept in order of expiry. Mirrors
// t_hash.c:listpackExUpdateExpiry.
func (d *Dict) SetTime(name []byte, when int64) {
	i := d.find(name)
	if d.times == nil && when == 0 || d.TimeAt(i) == when && (when == 0 || d.form == table) {
		return
	}
	d.KeepTimes()
	if d.form == table {
		d.setTime(i, when)
		return
	}
	n, v := d.names[i], d.vals[i]
	d.removeAt(i)
	at := len(d.names)
	if when != 0 {
		if j := slices.IndexFunc(d.times, func(t int64) bool { return t == 0 || t >= when }); j >= 0 {
			at = j
		}
	}
	d.insert(at, n, v)
	d.times[at] = when
}

// Load adds a field from an RDB file, and reports whether it is new. Redis sorts the fields that were saved from a hash table by expiry;
// those from a listpack are already in order.
func (d *Dict) Load(name, val []byte, when int64, inOrder bool) bool {
	if inOrder {
		d.form = packed
	}
	if !d.Set(name, val) {
		return false
	}
	d.KeepTimes()
	d.times[len(d.times)-1] = when
	return true
}

// arrange puts the fields in listpack order, as if they had been added one by one.
func (d *Dict) arrange() {
	names, vals, times := d.names, d.vals, d.times
	d.names, d.vals, d.times, d.index = nil, nil, []int64{}, nil
	for i, n := range names {
		d.insert(len(d.names), n, vals[i])
		d.SetTime([]byte(n), times[i])
	}
}

func (d *Dict) setTime(i int, when int64) {
	if d.due != nil {
		if d.times[i] != 0 {
			d.due.Delete(timedField{d.times[i], d.names[i]})
		}
		if when != 0 {
			d.due.Set(timedField{when, d.names[i]})
		}
	}
	d.times[i] = when
}

// schedule indexes the fields of a hash table by expiry time.
func (d *Dict) schedule() {
	if d.times == nil || d.form != table {
		return
	}
	d.due = btree.NewBTreeGOptions(func(a, b timedField) bool {
		return a.when < b.when || a.when == b.when && a.name < b.name
	}, btree.Options{NoLocks: true})
	for i, t := range d.times {
		if t != 0 {
			d.due.Set(timedField{t, d.names[i]})
		}
	}
}

// Never is the result of [Dict.Next] if no field expires.
const Never = math.MaxInt64

// Next returns the earliest expiry time of a field, or Never. Mirrors t_hash.c:hashTypeGetMinExpire.
func (d *Dict) Next() int64 {
	if d.due != nil {
		if f, ok := d.due.Min(); ok {
			return f.when
		}
		return Never
	}
	if len(d.times) == 0 || d.times[0] == 0 {
		return Never
	}
	return d.times[0]
}

// TakeDue removes up to most expired fields, and returns their names.
func (d *Dict) TakeDue(now int64, most int) []string {
	var out []string
	for len(out) < most && d.Next() <= now {
		var name string
		if d.due != nil {
			f, _ := d.due.Min()
			name = f.name
		} else {
			name = d.names[0]
		}
		d.removeAt(d.find([]byte(name)))
		out = append(out, name)
	}
	return out
}
