package store

import (
	"cmp"
	"iter"
	"slices"
)

// Members is the result of an operation on sets. The operands of those are nil for a missing key.
type Members struct {
	// Names are distinct, and in the order of Redis unless that is a hash table's.
	Names []string
	table bool // Redis has converted the result to a hash table, whatever fits a listpack
}

// Object returns a set that is in no keyspace. It takes over m.Names.
func (m Members) Object() *Object {
	d := NewDict(Set)
	w := d.body.dict
	w.names, w.vals = m.Names, make([][]byte, len(m.Names))
	for _, name := range m.Names {
		w.entryBytes += d.entryBytes(name, nil)
	}
	if m.table {
		d.convertToTable()
	}
	return d.Object()
}

// Common yields the members of the smallest set that all others have. Mirrors t_set.c:sinterGenericCommand.
func Common(sets []*Dict) iter.Seq[string] {
	return func(yield func(string) bool) {
		if slices.Contains(sets, nil) {
			return
		}
		bySize := slices.Clone(sets)
		slices.SortStableFunc(bySize, func(a, b *Dict) int { return cmp.Compare(a.Len(), b.Len()) })
		bySize[0].filter(bySize[1:], true, yield)
	}
}

// Difference returns the members of the first set that no other has.
func (db *DB) Difference(sets []*Dict) Members {
	var names []string
	sets[0].filter(sets[1:], false, func(name string) bool {
		names = append(names, name)
		return true
	})
	return db.gathered(names)
}

// Union returns the members of all sets.
func (db *DB) Union(sets []*Dict) Members {
	var names []string
	later := map[string]bool{} // the members of the sets between the first and the current one
	for i, d := range sets {
		if d != nil {
			names = slices.Grow(names, d.Len())
		}
		d.filter(sets[:min(i, 1)], false, func(name string) bool {
			if !later[name] {
				names = append(names, name)
			}
			if i > 0 && i < len(sets)-1 {
				later[name] = true
			}
			return true
		})
	}
	return db.gathered(names)
}

// gathered arranges names as Redis does by adding them to a set that stays an intset as long as it can. Mirrors
// t_set.c:sunionDiffGenericCommand.
func (db *DB) gathered(names []string) Members {
	n := leadingInts(names)
	if n > db.Limits.IntsetEntries {
		return Members{Names: names, table: true}
	}
	slices.SortFunc(names[:n], compareNumbers)
	return Members{Names: names}
}

// filter yields the members of d that are in all other sets, or with inside false, in none of them.
func (d *Dict) filter(others []*Dict, inside bool, yield func(string) bool) {
	if d == nil {
		return
	}
	finders := make([]finder, len(others))
	for i, other := range others {
		finders[i] = newFinder(other, d)
	}
members:
	for i := range d.Len() {
		name, _ := d.At(i)
		for j := range finders {
			if finders[j].has(name) != inside {
				continue members
			}
		}
		if !yield(name) {
			return
		}
	}
}

// finder looks for members of one set, in that set's order, in another.
type finder struct {
	in    *Dict
	walks bool // both are intsets, so each search continues where the last one ended
	next  int
}

// walkRatio is how many times larger an intset may be than another before a walk through it takes more steps than binary searches.
const walkRatio = 8

func newFinder(in, of *Dict) finder {
	return finder{in: in, walks: in != nil && in.form == ints && of.form == ints && in.Len() <= walkRatio*of.Len()}
}

func (f *finder) has(name string) bool {
	if !f.walks {
		return f.in != nil && f.in.find([]byte(name)) >= 0
	}
	for n := f.in.Len(); f.next < n; {
		other, _ := f.in.At(f.next)
		order := compareNumbers(other, name)
		if order > 0 {
			break
		}
		f.next++
		if order == 0 {
			return true
		}
	}
	return false
}
