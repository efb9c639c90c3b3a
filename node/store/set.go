package store

import (
	"cmp"
	"slices"
	"sort"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// NewSet returns an empty set, encoded for member and a total of about size members. Mirrors t_set.c:setTypeCreate.
func (db *DB) NewSet(member []byte, size int) *Object {
	d := &Dict{Kind: Set, body: db.small}
	switch {
	case isInt(view(member)) && size <= d.body.limits.IntsetEntries:
		d.form = ints
	case size <= d.body.limits.SetEntries:
		d.form = packed
	default:
		d.convertToTable()
	}
	d.Object().reserve(size * cost(pairSize(len(member), 0)))
	return d.Object()
}

// Expect converts a set's encoding, if necessary, before size members are added. Mirrors t_set.c:setTypeMaybeConvert.
func (d *Dict) Expect(size int) {
	if d.form == packed && size > d.body.limits.SetEntries || d.form == ints && size > d.body.limits.IntsetEntries {
		d.convertToTable()
	}
}

// search returns the position that a number has, or would have, in an intset.
func (d *Dict) search(member []byte) (int, bool) {
	if !isInt(view(member)) {
		return 0, false
	}
	return sort.Find(d.Len(), func(i int) int { return compareNumbers(view(member), d.name(i)) })
}

// compareNumbers orders two intset members without parsing them. They have no leading zeros, so the longer one is further from zero.
func compareNumbers(a, b string) int {
	if a[0] == '-' && b[0] == '-' {
		a, b = b, a
	} else if a[0] == '-' || b[0] == '-' {
		return cmp.Compare(a[0], b[0]) // the sign sorts before the digits
	}
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	for i := range len(a) { // faster than a call for so few bytes
		if a[i] != b[i] {
			return int(a[i]) - int(b[i])
		}
	}
	return 0
}

// number returns the value of an intset member, which was validated when it was added.
func number(name string) (n int64) {
	sign := int64(1)
	if name[0] == '-' {
		sign, name = -1, name[1:]
	}
	for i := range len(name) {
		n = 10*n + int64(name[i]-'0')
	}
	return sign * n // the least int64 overflows twice, to itself
}

// AppendInts appends the members of a set of integers in ascending order.
func (d *Dict) AppendInts(list []int64) []int64 {
	start := len(list)
	if w := d.body.dict; w != nil {
		for _, name := range w.names {
			list = append(list, number(name))
		}
		slices.Sort(list[start:]) // a set that has never been in a keyspace may be in any order
		return list
	}
	p := d.page()
	for i := range p.len() {
		name, _ := p.pair(i)
		list = append(list, number(name))
	}
	return list
}

// Add puts a member into a set of a keyspace and reports whether it is new. Mirrors t_set.c:setTypeAddAux.
func (d *Dict) Add(member []byte) bool {
	if d.form == ints {
		if isInt(view(member)) {
			at, there := d.search(member)
			if there {
				return false
			}
			d.insert(at, member, nil)
			if d.Len() > d.body.limits.IntsetEntries {
				d.convertToTable()
			}
			return true
		}
		d.form = packed
		if d.longest() > d.body.limits.SetValue {
			d.convertToTable()
		}
	}
	if d.find(member) >= 0 {
		return false
	}
	if d.Len() >= d.body.limits.SetEntries || len(member) > d.body.limits.SetValue {
		d.convertToTable()
	}
	d.insert(d.Len(), member, nil)
	return true
}

// convertToIntset changes the encoding, and reports whether the members allow that. Mirrors t_set.c:maybeConvertToIntset.
func (d *Dict) convertToIntset() bool {
	if d.Len() > d.body.limits.IntsetEntries {
		return false
	}
	w := d.widen()
	if leadingInts(w.names) < len(w.names) {
		return false
	}
	d.form, w.index = ints, nil
	slices.SortFunc(w.names, compareNumbers)
	return true
}

func isInt(name string) bool {
	_, ok := resp.ParseInt([]byte(name))
	return ok
}

// leadingInts returns how many names at the start are integers.
func leadingInts(names []string) (n int) {
	for n < len(names) && isInt(names[n]) {
		n++
	}
	return n
}

// longest is the length of the longest name or value, in bytes.
func (d *Dict) longest() int {
	n := 0
	d.All(func(name string, val []byte) { n = max(n, len(name), len(val)) })
	return n
}
