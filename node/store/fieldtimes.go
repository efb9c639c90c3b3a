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

// timed reports whether a field of a hash has ever had an expiry time.
func (d *Dict) timed() bool { return d.body.dict != nil && d.body.dict.times != nil }

// KeepTimes prepares a hash for fields with a time to live. Mirrors t_hash.c:hashTypeSetExInit.
func (d *Dict) KeepTimes() {
	if w := d.widen(); w.times == nil {
		w.times = make([]int64, len(w.names), len(w.names)+1)
		d.schedule()
	}
}

// Time returns a field's expiry time, or 0 if it has none, and whether the field exists.
func (d *Dict) Time(name []byte) (when int64, ok bool) {
	i := d.find(name)
	if i < 0 {
		return 0, false
	}
	return d.TimeAt(i), true
}

// TimeAt returns the expiry time of the field at a position below Len, or 0 if it has none.
func (d *Dict) TimeAt(i int) int64 {
	if !d.timed() {
		return 0
	}
	return d.body.dict.times[i]
}

// SetTime sets the expiry time of an existing field; 0 clears it. A listpack is kept in order of expiry. Mirrors
// t_hash.c:listpackExUpdateExpiry.
func (d *Dict) SetTime(name []byte, when int64) {
	i := d.find(name)
	staysInPlace := when == 0 || d.form == table // a listpack moves a field that has a time, even if that is unchanged
	if d.TimeAt(i) == when && staysInPlace {
		return
	}
	d.KeepTimes()
	w := d.body.dict
	if d.form == table {
		w.setTime(i, when)
		return
	}
	n, v := w.names[i], w.vals[i]
	d.removeAt(i)
	at := len(w.names)
	if when != 0 {
		if j := slices.IndexFunc(w.times, func(t int64) bool { return t == 0 || t >= when }); j >= 0 {
			at = j
		}
	}
	d.insertWide(at, n, v)
	w.times[at] = when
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
	d.body.dict.times[d.Len()-1] = when
	return true
}

// arrange puts the fields in listpack order, as if they had been added one by one.
func (d *Dict) arrange() {
	w := d.body.dict
	names, vals, times := w.names, w.vals, w.times
	*w = wideDict{times: []int64{}}
	for i, n := range names {
		d.insertWide(len(w.names), n, vals[i])
		d.SetTime([]byte(n), times[i])
	}
}

func (w *wideDict) setTime(i int, when int64) {
	if w.due != nil {
		if w.times[i] != 0 {
			w.due.Delete(timedField{w.times[i], w.names[i]})
		}
		if when != 0 {
			w.due.Set(timedField{when, w.names[i]})
		}
	}
	w.times[i] = when
}

// schedule indexes the fields of a hash table by expiry time.
func (d *Dict) schedule() {
	if !d.timed() || d.form != table {
		return
	}
	w := d.body.dict
	w.due = btree.NewBTreeGOptions(func(a, b timedField) bool {
		return a.when < b.when || a.when == b.when && a.name < b.name
	}, btree.Options{NoLocks: true})
	for i, t := range w.times {
		if t != 0 {
			w.due.Set(timedField{t, w.names[i]})
		}
	}
}

// Never is the result of [Dict.Next] if no field expires.
const Never = math.MaxInt64

// Next returns the earliest expiry time of a field, or Never. Mirrors t_hash.c:hashTypeGetMinExpire.
func (d *Dict) Next() int64 {
	if !d.timed() {
		return Never
	}
	w := d.body.dict
	if w.due != nil {
		if f, ok := w.due.Min(); ok {
			return f.when
		}
		return Never
	}
	if len(w.times) == 0 || w.times[0] == 0 {
		return Never
	}
	return w.times[0]
}

// TakeDue removes up to most expired fields, and returns their names.
func (d *Dict) TakeDue(now int64, most int) []string {
	var out []string
	for len(out) < most && d.Next() <= now {
		var name string
		if w := d.body.dict; w.due != nil {
			f, _ := w.due.Min()
			name = f.name
		} else {
			name = w.names[0]
		}
		d.removeAt(d.find([]byte(name)))
		out = append(out, name)
	}
	return out
}
