package stream

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// entry is an element of the reference model, a plain list of entries.
type entry struct {
	id    ID
	words []string
}

func read(s *Stream, reverse bool) (out []entry) {
	for it := s.Range(ID{}, MaxID, reverse); it.Next(); {
		e := entry{id: it.ID}
		for range it.Fields {
			f, v := it.Pair()
			e.words = append(e.words, string(f.Append(nil)), string(v.Append(nil)))
		}
		out = append(out, e)
	}
	return out
}

func equal(a, b []entry) bool {
	return slices.EqualFunc(a, b, func(a, b entry) bool { return a.id == b.id && slices.Equal(a.words, b.words) })
}

// Entries come back as they were added, forwards and backwards, whatever was deleted or trimmed between them, and a clone stays as it was.
func TestEntries(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	s := &Stream{}
	var twin, before []entry
	var clone *Stream
	limits := Limits{NodeBytes: 300, NodeEntries: 7}
	for i := range 5000 {
		switch n := r.IntN(20); {
		case n == 0 && len(twin) > 0:
			at := r.IntN(len(twin))
			id := twin[at].id
			if !s.Delete(id) || s.Delete(id) {
				t.Fatalf("step %d: Delete(%s)", i, id)
			}
			s.Deleted(id)
			twin = slices.Delete(twin, at, at+1)
		case n == 1 && len(twin) > 30:
			if gone := s.Trim(Trim{Length: 25}); int(gone) != len(twin)-25 {
				t.Fatalf("step %d: trimmed %d of %d to 25", i, gone, len(twin))
			}
			twin = slices.Delete(twin, 0, len(twin)-25)
		case n == 2 && len(twin) > 0:
			from := twin[r.IntN(len(twin))].id
			s.Trim(Trim{ByID: true, From: from})
			twin = slices.DeleteFunc(twin, func(e entry) bool { return e.id.Compare(from) < 0 })
		case n == 3:
			clone, before = s.Clone(), slices.Clone(twin)
		default:
			e := entry{id: ID{s.Last.MS + uint64(r.IntN(3)), uint64(r.IntN(500))}}
			if e.id.Compare(s.Last) <= 0 {
				e.id, _ = s.Last.Next()
			}
			words := [][]byte{}
			for f := range 1 + r.IntN(3) {
				e.words = append(e.words, fmt.Sprint("f", f), fmt.Sprint(r.IntN(1<<r.IntN(40))))
			}
			for _, w := range e.words {
				words = append(words, []byte(w))
			}
			s.Append(e.id, words, limits)
			twin = append(twin, e)
		}
		first := ID{}
		if len(twin) > 0 {
			first = twin[0].id
		}
		if int(s.Length) != len(twin) || s.First != first {
			t.Fatalf("step %d: %d entries from %s, want %d from %s", i, s.Length, s.First, len(twin), first)
		}
		if i%50 > 0 {
			continue
		}
		if got := read(s, false); !equal(got, twin) {
			t.Fatalf("step %d: %v\nwant %v", i, got, twin)
		}
		back := read(s, true)
		slices.Reverse(back)
		if !equal(back, twin) {
			t.Fatalf("step %d: backwards %v\nwant %v", i, back, twin)
		}
		if clone != nil && !equal(read(clone, false), before) {
			t.Fatalf("step %d: the clone has changed", i)
		}
	}
}

// Delivery times stay in order whatever happens to the entries, and the consumers' pending entries match their group's.
func TestPending(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	s := &Stream{}
	g, _ := s.AddGroup("g", ID{}, 0)
	for i := range 3000 {
		id := ID{MS: uint64(r.IntN(60))}
		c, _ := g.AddConsumer(string(rune('a'+r.IntN(4))), 1)
		p := g.Pending.Get(id)
		switch {
		case p == nil:
			g.Deliver(id, c, int64(r.IntN(100)), 1)
		case r.IntN(3) == 0:
			g.Acknowledge(p)
		case r.IntN(20) == 0:
			g.RemoveConsumer(p.Consumer)
		default:
			g.Assign(p, c)
			g.Redeliver(p, int64(r.IntN(100)))
		}
		if i%10 == 0 {
			g = g.clone()
		}
		seen, last := 0, int64(-1)
		g.Oldest(func(p *Pending) bool {
			if p.Delivered < last || p.Consumer.Pending.Get(p.ID) != p || g.Pending.Get(p.ID) != p {
				t.Fatalf("step %d: %+v behind one of %d", i, p, last)
			}
			last = p.Delivered
			seen++
			return true
		})
		owned := 0
		for _, c := range g.Consumers {
			owned += c.Pending.Len()
		}
		if seen != g.Pending.Len() || owned != seen {
			t.Fatalf("step %d: %d by time, %d by ID, %d of consumers", i, seen, g.Pending.Len(), owned)
		}
	}
}
