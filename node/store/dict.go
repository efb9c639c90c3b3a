package store

import (
	"slices"

	"github.com/tidwall/btree"
)

// Dict holds the fields of a hash, or the members of a set with empty values. While it is small, it keeps insertion order.
//
// Its fields are in a page, unless it is a hash table, has expiry times, is being loaded, or is too large for one.
type Dict Object

// wideDict holds the fields of a Dict that are not in a page.
type wideDict struct {
	index      map[string]int // nil while a search of names is faster
	names      []string
	vals       [][]byte
	times      []int64                   // each field's expiry time, or zero; nil if no field ever had one
	due        *btree.BTreeG[timedField] // the fields with an expiry time, if the form is table
	nextCheck  int64                     // when the DB next checks for expired fields; zero means never
	entryBytes int                       // the sum of [Dict.entryBytes]
}

// indexed is the number of names from which a wideDict has an index.
const indexed = 32

// NewDict returns an empty set or hash that is in no keyspace.
func NewDict(kind Kind) *Dict { return &Dict{Kind: kind, body: &body{dict: &wideDict{}}} }

// Object returns the value that d is.
func (d *Dict) Object() *Object { return (*Object)(d) }

func (d *Dict) page() page { return d.Object().page() }

// Len returns the number of fields.
func (d *Dict) Len() int {
	if w := d.body.dict; w != nil {
		return len(w.names)
	}
	return d.page().len()
}

// At returns the field at a position below Len. Callers may keep the value, but must not write to it.
func (d *Dict) At(i int) (name string, val []byte) {
	if w := d.body.dict; w != nil {
		return w.names[i], w.vals[i]
	}
	return d.page().pair(i)
}

func (d *Dict) name(i int) string {
	name, _ := d.At(i)
	return name
}

// All calls f for every field in order.
func (d *Dict) All(f func(name string, val []byte)) {
	for i := range d.Len() {
		f(d.At(i))
	}
}

// find returns the position of a name, or -1.
func (d *Dict) find(name []byte) int {
	switch w := d.body.dict; {
	case w != nil && w.index != nil:
		if i, ok := w.index[string(name)]; ok {
			return i
		}
	case d.form == ints:
		if i, ok := d.search(name); ok {
			return i
		}
	case w != nil:
		return slices.Index(w.names, view(name))
	default:
		return d.page().findPair(view(name))
	}
	return -1
}

// Get returns the value of a field.
func (d *Dict) Get(name []byte) ([]byte, bool) {
	i := d.find(name)
	if i < 0 {
		return nil, false
	}
	_, val := d.At(i)
	return val, true
}

// Set stores a copy of name and value and reports whether the field is new.
func (d *Dict) Set(name, val []byte) bool {
	if i := d.find(name); i >= 0 {
		d.replace(i, val)
		return false
	}
	d.insert(d.Len(), name, val)
	return true
}

// replace gives the field at a position a copy of val.
func (d *Dict) replace(i int, val []byte) {
	name, old := d.At(i)
	if d.body.dict == nil && d.Object().edit().insertPair(i, name, val) {
		d.Object().edit().delete(i + 1)
		return
	}
	w := d.widen()
	w.entryBytes += d.entryBytes(name, val) - d.entryBytes(name, old)
	w.vals[i] = slices.Clone(val)
}

// insert adds a copy of a new field at a position.
func (d *Dict) insert(at int, name, val []byte) {
	if d.body.dict == nil && d.Object().edit().insertPair(at, view(name), val) {
		return
	}
	d.widen()
	d.insertWide(at, string(name), slices.Clone(val))
}

func (d *Dict) insertWide(at int, name string, val []byte) {
	w := d.body.dict
	w.entryBytes += d.entryBytes(name, val)
	w.names = slices.Insert(w.names, at, name)
	w.vals = slices.Insert(w.vals, at, val)
	if w.times != nil {
		w.times = slices.Insert(w.times, at, 0)
	}
	switch {
	case w.index != nil:
		w.reindex(at)
	case d.form != ints && len(w.names) > indexed:
		w.reindex(0)
	}
}

// reindex updates the index for the names from a position on. It creates the index if there is none.
func (w *wideDict) reindex(from int) {
	if w.index == nil {
		w.index = make(map[string]int, len(w.names))
	}
	for i := from; i < len(w.names); i++ {
		w.index[w.names[i]] = i
	}
}

// Delete removes a field and reports whether it was there.
func (d *Dict) Delete(name []byte) bool {
	i := d.find(name)
	if i >= 0 {
		d.removeAt(i)
	}
	return i >= 0
}

func (d *Dict) removeAt(i int) {
	w := d.body.dict
	if w == nil {
		d.Object().edit().delete(i)
		return
	}
	w.entryBytes -= d.entryBytes(d.At(i))
	if w.times != nil {
		w.setTime(i, 0)
	}
	delete(w.index, w.names[i])
	last := len(w.names) - 1
	if d.form == table && i < last { // the last field takes its position
		w.names[i], w.vals[i] = w.names[last], w.vals[last]
		if w.times != nil {
			w.times[i] = w.times[last]
		}
		w.index[w.names[i]] = i
		i = last
	}
	w.names, w.vals = slices.Delete(w.names, i, i+1), slices.Delete(w.vals, i, i+1)
	if w.times != nil {
		w.times = slices.Delete(w.times, i, i+1)
	}
	if w.index != nil {
		w.reindex(i)
	}
}

// widen moves the fields out of their page, if they are in one.
func (d *Dict) widen() *wideDict {
	if d.body.dict == nil {
		p := d.page()
		d.Str, d.body = nil, &body{limits: d.body.limits, dict: &wideDict{}}
		for i := range p.len() {
			name, val := p.pair(i)
			d.insertWide(i, name, val)
		}
	}
	return d.body.dict
}

// narrow moves the fields into a page, if they may be in one.
func (d *Dict) narrow() {
	if d.body.dict == nil || d.form == table || d.timed() {
		return
	}
	if p, fits := pageOfPairs(d.Len(), d.At); fits {
		d.Str, d.body = p, &body{limits: d.body.limits}
	}
}

// convertToTable changes the encoding to a hash table.
func (d *Dict) convertToTable() {
	if d.form == table {
		return
	}
	d.form = table
	if w := d.widen(); w.index == nil {
		w.reindex(0)
	}
	d.schedule()
}
