package store

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// NewSet returns an empty set, encoded for member and a total of about size members. Mirrors t_set.c:setTypeCreate.
func (db *DB) NewSet(member []byte, size int) *Object {
	d := &Dict{limits: db.Limits}
	_, isInt := resp.ParseInt(member)
	switch {
	case isInt && size <= d.limits.IntsetEntries:
		d.form = ints
	case size <= d.limits.SetEntries:
		d.form = packed
	default:
		d.convertToTable()
	}
	return &Object{Kind: Set, Dict: d}
}

// NewMembers returns an empty set for the result of a set operation. It stays an intset as long as it can.
func (db *DB) NewMembers() *Object {
	return &Object{Kind: Set, Dict: &Dict{limits: db.Limits, form: ints}}
}

// Expect converts a set's encoding, if necessary, before size members are added. Mirrors t_set.c:setTypeMaybeConvert.
func (d *Dict) Expect(size int) {
	if d.form == packed && size > d.limits.SetEntries || d.form == ints && size > d.limits.IntsetEntries {
		d.convertToTable()
	}
}

// search returns the position that a number has, or would have, in an intset.
func (d *Dict) search(member []byte) (int, bool) {
	n, ok := resp.ParseInt(member)
	if !ok {
		return 0, false
	}
	return slices.BinarySearchFunc(d.names, n, func(name string, n int64) int { return cmp.Compare(number(name), n) })
}

// number returns the value of an intset member.
func number(name string) int64 {
	n, _ := resp.ParseInt([]byte(name))
	return n
}

// Add puts a member into a set of a keyspace and reports whether it is new. Mirrors t_set.c:setTypeAddAux.
func (d *Dict) Add(member []byte) bool {
	if d.form == ints {
		if _, isInt := resp.ParseInt(member); isInt {
			at, there := d.search(member)
			if there {
				return false
			}
			d.insert(at, string(member), nil)
			if len(d.names) > d.limits.IntsetEntries {
				d.convertToTable()
			}
			return true
		}
		d.form = packed
		if d.longest() > d.limits.SetValue {
			d.convertToTable()
		}
	}
	if d.find(member) >= 0 {
		return false
	}
	if len(d.names) >= d.limits.SetEntries || len(member) > d.limits.SetValue {
		d.convertToTable()
	}
	d.insert(len(d.names), string(member), nil)
	return true
}

// Pack converts a set of integers to an intset, if it fits. Mirrors t_set.c:maybeConvertToIntset.
func (d *Dict) Pack() {
	if d.form == ints || len(d.names) > d.limits.IntsetEntries || !d.allInts() {
		return
	}
	d.form, d.index = ints, nil
	slices.SortFunc(d.names, func(a, b string) int { return cmp.Compare(number(a), number(b)) })
}

func (d *Dict) allInts() bool {
	for _, n := range d.names {
		if _, ok := resp.ParseInt([]byte(n)); !ok {
			return false
		}
	}
	return true
}

// longest is the length of the longest name or value, in bytes.
func (d *Dict) longest() int {
	n := 0
	for i, name := range d.names {
		n = max(n, len(name), len(d.vals[i]))
	}
	return n
}
