package store

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

// eachLayout runs a test on collections that stay in a page, that outgrow one, and that become a table. name returns one of 60 names.
func eachLayout(t *testing.T, test func(t *testing.T, db *DB, r *rand.Rand, name func() string)) {
	for layout, c := range map[string]struct{ entries, padding int }{"page": {100, 0}, "overflow": {100, 2000}, "table": {20, 0}} {
		t.Run(layout, func(t *testing.T) {
			db, r := New(), rand.New(rand.NewPCG(1, 2))
			db.Limits.HashEntries, db.Limits.ZSetEntries, db.Limits.IntsetEntries = c.entries, c.entries, c.entries
			db.Limits.HashValue, db.Limits.ZSetValue = math.MaxInt, math.MaxInt
			test(t, db, r, func() string { return fmt.Sprint(r.IntN(60)-30, strings.Repeat("x", c.padding)) })
		})
	}
}

// A hash behaves like a map, and keeps the order of insertion until it is a table.
func TestHashEdits(t *testing.T) {
	eachLayout(t, func(t *testing.T, db *DB, r *rand.Rand, name func() string) {
		d, want := db.NewHash().Dict(), map[string]string{}
		var order []string
		for step := range 3000 {
			field, val := name(), strings.Repeat("v", r.IntN(200))
			old, had := want[field]
			if got, ok := d.Get([]byte(field)); ok != had || string(got) != old {
				t.Fatalf("step %d: %.4q is %q, want %q", step, field, got, old)
			}
			switch op := r.IntN(100); {
			case op < 60:
				if want[field] = val; d.SetField([]byte(field), []byte(val), false) {
					order = append(order, field)
				}
			case op < 95:
				if delete(want, field); d.Delete([]byte(field)) {
					order = slices.DeleteFunc(order, func(f string) bool { return f == field })
				}
			default:
				source := d
				d = source.Object().Clone().Dict()
				source.Set([]byte(field), []byte("not in the copy"))
				d.narrow()
			}
			got, size := map[string]string{}, tableBytes(len(want))
			var names []string
			d.All(func(name string, val []byte) {
				got[name], names, size = string(val), append(names, name), size+d.entryBytes(name, val)
			})
			if !maps.Equal(got, want) || len(order) != len(want) {
				t.Fatalf("step %d: %.4q, want %.4q", step, got, want)
			}
			if d.form != table && !slices.Equal(names, order) {
				t.Fatalf("step %d: the order is %.4q, want %.4q", step, names, order)
			}
			if d.form == table && d.bytes() != size {
				t.Fatalf("step %d: %d bytes, want %d", step, d.bytes(), size)
			}
		}
	})
}

// An intset is in numeric order.
func TestIntsetOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	d := New().NewSet([]byte("0"), 1).Dict()
	var want, got []int64
	for range 400 {
		n := int64(r.Uint64()) >> r.IntN(64)
		if d.Add(fmt.Append(nil, n)) {
			want = append(want, n)
		}
	}
	slices.Sort(want)
	d.All(func(name string, _ []byte) { got = append(got, number(name)) })
	if !slices.Equal(got, slices.Compact(want)) {
		t.Errorf("%v, want %v", got, want)
	}
}

// A sorted set behaves like a map that is sorted on demand.
func TestSortedSetEdits(t *testing.T) {
	scores := []float64{0, 1, -1, 0.1, 256, math.Inf(1), math.Inf(-1), math.SmallestNonzeroFloat64}
	eachLayout(t, func(t *testing.T, db *DB, r *rand.Rand, name func() string) {
		z, model := db.NewSortedSet(1, 1).ZSet(), map[string]float64{}
		for step := range 3000 {
			member, score := name(), scores[r.IntN(len(scores))]
			old, had := model[member]
			if got, ok := z.Score([]byte(member)); ok != had || got != old {
				t.Fatalf("step %d: %.4q has %v, want %v", step, member, got, old)
			}
			switch op := r.IntN(100); {
			case op < 60:
				z.Set([]byte(member), score)
				model[member] = score
			case op < 95:
				if delete(model, member); z.Delete(member) != had {
					t.Fatalf("step %d: Delete contradicts Score", step)
				}
			default:
				source := z
				z = source.Object().Clone().ZSet()
				source.Set([]byte(member), 99)
				z.Object().settle(db.Limits)
			}
			var want []Scored
			below := 0
			for m, s := range model {
				if want = append(want, Scored{m, s}); s < score {
					below++
				}
			}
			slices.SortFunc(want, func(a, b Scored) int { return cmp.Or(cmp.Compare(a.Score, b.Score), cmp.Compare(a.Member, b.Member)) })
			if got := z.All(); !slices.Equal(got, want) {
				t.Fatalf("step %d: %.4v, want %.4v", step, got, want)
			}
			slices.Reverse(want)
			if got := slices.Collect(z.Backward()); !slices.Equal(got, want) {
				t.Fatalf("step %d: backward %.4v, want %.4v", step, got, want)
			}
			if got := z.Rank(func(s Scored) bool { return s.Score >= score }); got != below {
				t.Fatalf("step %d: %d members are below %v, want %d", step, got, score, below)
			}
		}
	})
}

// Every key is chosen by exactly one number, whichever slots have been filled and emptied.
func TestAnyReachesEveryKey(t *testing.T) {
	db, r := New(), rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		switch key := fmt.Append(nil, r.IntN(1000)); {
		case r.IntN(1000) == 0:
			db.Flush()
		case r.IntN(10) == 0:
			db.ClearSlot(slot.Of(key))
		case !db.Delete(key):
			db.SetString(key, nil, 0)
		}
	}
	buckets := 0
	for s := range db.used.All() {
		buckets += db.slots[s].buckets.len()
	}
	if db.Places() != buckets {
		t.Errorf("Places is %d, but there are %d buckets", db.Places(), buckets)
	}
	seen := map[*Object]bool{}
	for i := range db.Len() {
		seen[db.Any(func(int) int { return i })] = true
	}
	if len(seen) != db.Len() || len(seen) == 0 {
		t.Errorf("%d of %d keys are chosen", len(seen), db.Len())
	}
}

// From is Range from the first rank that has the score.
func TestSortedSetFrom(t *testing.T) {
	eachLayout(t, func(t *testing.T, db *DB, r *rand.Rand, name func() string) {
		z := db.NewSortedSet(1, 1).ZSet()
		z.Set(nil, 5)
		for range 100 {
			z.Set([]byte(name()), float64(r.IntN(10)))
			least := float64(r.IntN(12) - 1)
			want := slices.DeleteFunc(z.All(), func(s Scored) bool { return s.Score < least })
			if got := slices.Collect(z.From(least)); !slices.Equal(got, want) {
				t.Fatalf("from %v: %.4v, want %.4v", least, got, want)
			}
		}
	})
}

// Values that share a page change apart, and each reports the size that it measures anew.
func TestCopiesChangeApart(t *testing.T) {
	db, r := New(), rand.New(rand.NewPCG(1, 2))
	for _, first := range []*Object{db.NewList(), db.NewHash(), db.NewSet([]byte("x"), 1), db.NewSortedSet(1, 1)} {
		values := []*Object{first, first.Clone(), first.Clone()}
		for step := range 2000 {
			i := r.IntN(len(values))
			o, other := values[i], values[(i+1)%len(values)]
			before := contents(other)
			if r.IntN(3) == 0 {
				o = other.Clone()
				values[i] = o
				if r.IntN(2) == 0 {
					o, other = other, o
				}
			}
			changeRandomly(o, r)
			if !slices.Equal(contents(other), before) {
				t.Fatalf("%v, step %d: a change has reached another value", o.Kind, step)
			}
			switch {
			case o.Kind == SortedSet && o.ZSet().bytes() != o.ZSet().listpackBytes(),
				(o.Kind == Set || o.Kind == Hash) && o.Dict().bytes() != o.Dict().listpackBytes():
				t.Fatalf("%v, step %d: the remembered size is stale", o.Kind, step)
			}
		}
	}
}

func contents(o *Object) (all []string) {
	if o.Kind == List {
		for _, item := range o.AllItems() {
			all = append(all, string(item))
		}
		return all
	}
	o.ScanElements(0, o.Len(), func(e Element) { all = append(all, e.Name+string(e.Value)+fmt.Sprint(e.Score)) })
	return all
}

func changeRandomly(o *Object, r *rand.Rand) {
	name, val, adds := fmt.Append(nil, "m", r.IntN(20)), fmt.Append(nil, r.IntN(1000)), r.IntN(4) > 0
	switch {
	case o.Kind == List && (adds || o.Len() == 0):
		o.Insert(r.IntN(o.Len()+1), name)
	case o.Kind == List && r.IntN(2) == 0:
		o.PopHead()
	case o.Kind == List:
		o.Remove(name, 1, r.IntN(2) == 0)
	case o.Kind == SortedSet && adds:
		o.ZSet().Set(name, float64(r.IntN(1000))/4)
	case o.Kind == SortedSet:
		o.ZSet().Delete(string(name))
	case o.Kind == Hash && adds:
		o.Dict().SetField(name, val, false)
	case adds:
		o.Dict().Add(name)
	default:
		o.Dict().Delete(name)
	}
}
