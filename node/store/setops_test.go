package store

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func namesOf(d *Dict) (names []string) {
	if d != nil {
		d.All(func(name string, _ []byte) { names = append(names, name) })
	}
	return names
}

// randomSet returns nil, or a set of any encoding.
func randomSet(db *DB, r *rand.Rand) *Dict {
	if r.IntN(10) == 0 {
		return nil
	}
	d, words := db.NewSet([]byte("0"), 1).Dict(), r.IntN(3) == 0
	for range 1 + r.IntN(1<<r.IntN(7)) {
		member := fmt.Append(nil, r.IntN(40)-15)
		if words && r.IntN(5) == 0 {
			member = append(member, 'x')
		}
		d.Add(member)
	}
	return d
}

// The result of an operation has the members, the order and the encoding of a set to which they are added one by one.
func TestSetOperations(t *testing.T) {
	db, r := New(), rand.New(rand.NewPCG(1, 2))
	for round := range 3000 {
		db.Limits.IntsetEntries, db.Limits.SetEntries, db.Limits.SetValue = 1+r.IntN(50), 1+r.IntN(50), 2+r.IntN(4)
		sets := make([]*Dict, 1+r.IntN(4))
		var all []string
		for i := range sets {
			sets[i] = randomSet(db, r)
			all = append(all, namesOf(sets[i])...)
		}
		check := func(op string, result Members, first form, added []string) {
			t.Helper()
			want := &Dict{Kind: Set, form: first, body: db.small}
			for _, name := range added {
				want.Add([]byte(name))
			}
			if want.form != table && !slices.Equal(result.Names, namesOf(want)) {
				t.Fatalf("round %d: the %s is %q, want %q", round, op, result.Names, namesOf(want))
			}
			want.convertToIntset()
			got := result.Object()
			db.Put([]byte("result"), got, 0)
			if got.form != want.form || got.Len() != want.Len() || got.Dict().bytes() != want.bytes() {
				t.Fatalf("round %d: the %s has %q in form %d, want %q in %d", round, op, namesOf(got.Dict()), got.form, namesOf(want), want.form)
			}
			for i, name := range namesOf(want) {
				if at := got.Dict().find([]byte(name)); at < 0 || at != i && want.form != table {
					t.Fatalf("round %d: the %s has %q at %d, want %d", round, op, name, at, i)
				}
			}
		}
		holders := func(name string) int {
			return len(slices.DeleteFunc(slices.Clone(all), func(other string) bool { return other != name }))
		}
		smallest := slices.MinFunc(sets, func(a, b *Dict) int { return cmp.Compare(len(namesOf(a)), len(namesOf(b))) })
		check("union", db.Union(sets), ints, all)
		check("difference", db.Difference(sets), ints, slices.DeleteFunc(namesOf(sets[0]), func(name string) bool { return holders(name) > 1 }))
		check("intersection", Members{Names: slices.Collect(Common(sets))}, packed,
			slices.DeleteFunc(namesOf(smallest), func(name string) bool { return holders(name) < len(sets) }))
	}
}
