package store

import (
	"slices"

	"github.com/tidwall/btree"
)

// form is how Redis holds a collection. It follows from what was done to it, not only from what it holds.
type form uint8

const (
	loose  form = iota // in no keyspace: the limits will say
	ints               // an intset: members in the order of their numbers
	packed             // a listpack: elements in the order in which they came
	table              // a hash table, or a skiplist: in no order that is Redis's
)

// Dict is what a set holds, whose values are nil, or a hash. While it is small it remembers the order of insertion.
type Dict struct {
	limits *Limits // nil while it is in no keyspace
	form   form
	index  map[string]int // nil while it is quicker to look through names
	names  []string
	vals   [][]byte
	times  []int64                   // when the fields of a hash are gone, 0: never; nil: none ever had a time to live
	due    *btree.BTreeG[timedField] // those that have one, while the form is table
	look   int64                     // when the DB looks for fields that are gone, 0: never
}

// indexed is from how many names on there is an index.
const indexed = 32

// NewDict returns an empty Dict.
func NewDict() *Dict { return &Dict{} }

// Len returns the number of fields.
func (d *Dict) Len() int { return len(d.names) }

// find is where a name stands, -1: nowhere.
func (d *Dict) find(name []byte) int {
	if d.index != nil {
		if i, ok := d.index[string(name)]; ok {
			return i
		}
		return -1
	}
	if d.form == ints {
		if i, ok := d.place(name); ok {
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

// insert puts a name that is not there at a place.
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

// reindex says where the names from a place on stand.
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
	if d.form == table && i < last { // whose last takes its place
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

// Sort puts the fields in the order of less.
func (d *Dict) Sort(less func(a, b string) int) {
	slices.SortFunc(d.names, less) // only sets are sorted, whose values are all nil
	if d.index != nil {
		d.reindex(0)
	}
}

// All calls f for every field in order.
func (d *Dict) All(f func(name string, val []byte)) {
	for i, n := range d.names {
		f(n, d.vals[i])
	}
}

// At is the field at a place below Len.
func (d *Dict) At(i int) (name string, val []byte) { return d.names[i], d.vals[i] }

// spread turns the elements into those of a hash table.
func (d *Dict) spread() {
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
