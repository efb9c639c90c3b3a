package store

import (
	"slices"

	"github.com/tidwall/btree"
)

// form is the encoding that Redis would use for a collection. It depends on the collection's history, not only on its contents.
type form uint8

const (
	loose  form = iota // not in a keyspace yet; the limits will decide
	ints               // an intset, in numeric order
	packed             // a listpack, in insertion order
	table              // a hash table or skiplist, whose order need not match Redis's
)

// Dict holds the fields of a hash, or the members of a set with nil values. While it is small, it keeps insertion order.
type Dict struct {
	limits    *Limits // nil until it is in a keyspace
	form      form
	index     map[string]int // nil while a linear search of names is faster
	names     []string
	vals      [][]byte
	times     []int64                   // each field's expiry time, or zero; nil if no field ever had one
	due       *btree.BTreeG[timedField] // the fields with an expiry time, if form is table
	nextCheck int64                     // when the DB next checks for expired fields; zero means never
}

// indexed is the number of names from which a Dict has an index.
const indexed = 32

// NewDict returns an empty Dict.
func NewDict() *Dict { return &Dict{} }

// Len returns the number of fields.
func (d *Dict) Len() int { return len(d.names) }

// find returns the position of a name, or -1.
func (d *Dict) find(name []byte) int {
	if d.index != nil {
		if i, ok := d.index[string(name)]; ok {
			return i
		}
		return -1
	}
	if d.form == ints {
		if i, ok := d.search(name); ok {
			return i
		}
		return -1
	}
	for i, n := range d.names {
		if n == string(name) {
			return i
		}
	}
	return -1
}

// Get returns the value of a field.
func (d *Dict) Get(name []byte) ([]byte, bool) {
	if i := d.find(name); i >= 0 {
		return d.vals[i], true
	}
	return nil, false
}

// Set stores a copy of name and value and reports whether the field is new.
func (d *Dict) Set(name, val []byte) bool {
	if i := d.find(name); i >= 0 {
		d.vals[i] = slices.Clone(val)
		return false
	}
	d.insert(len(d.names), string(name), slices.Clone(val))
	return true
}

// insert adds a new name at a position.
func (d *Dict) insert(at int, name string, val []byte) {
	d.names = slices.Insert(d.names, at, name)
	d.vals = slices.Insert(d.vals, at, val)
	if d.times != nil {
		d.times = slices.Insert(d.times, at, 0)
	}
	switch {
	case d.index != nil:
		d.reindex(at)
	case d.form == table || d.form != ints && len(d.names) > indexed:
		d.index = make(map[string]int, len(d.names))
		d.reindex(0)
	}
}

// reindex updates the index for the names from a position on.
func (d *Dict) reindex(from int) {
	for i := from; i < len(d.names); i++ {
		d.index[d.names[i]] = i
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
	if d.times != nil {
		d.setTime(i, 0)
	}
	if d.index != nil {
		delete(d.index, d.names[i])
	}
	last := len(d.names) - 1
	if d.form == table && i < last { // the last field takes its position
		d.names[i], d.vals[i] = d.names[last], d.vals[last]
		if d.times != nil {
			d.times[i] = d.times[last]
		}
		d.index[d.names[i]] = i
		i = last
	}
	d.names, d.vals = slices.Delete(d.names, i, i+1), slices.Delete(d.vals, i, i+1)
	if d.times != nil {
		d.times = slices.Delete(d.times, i, i+1)
	}
	if d.index != nil {
		d.reindex(i)
	}
}

// All calls f for every field in order.
func (d *Dict) All(f func(name string, val []byte)) {
	for i, n := range d.names {
		f(n, d.vals[i])
	}
}

// At returns the field at a position below Len.
func (d *Dict) At(i int) (name string, val []byte) { return d.names[i], d.vals[i] }

// convertToTable changes the encoding to a hash table.
func (d *Dict) convertToTable() {
	if d.form == table {
		return
	}
	d.form = table
	if d.index == nil {
		d.index = make(map[string]int, len(d.names))
		d.reindex(0)
	}
	d.schedule()
}
