package store

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// A page behaves like a slice. The model keeps the items that the page has returned, so it also shows that their bytes never change.
func TestPageEdits(t *testing.T) {
	const limit = 4000
	r := rand.New(rand.NewPCG(1, 1))
	var p, other page
	var want, wantOther, kept, wantKept [][]byte
	for step := range 20_000 {
		item, n := bytes.Repeat([]byte{byte('a' + r.IntN(3))}, []int{0, 1, 127, 128, 300}[r.IntN(5)]), len(want)
		switch op := r.IntN(100); {
		case op < 60 || n == 0:
			if i := r.IntN(n + 1); p.makeRoom(cost(len(item)), limit) {
				p.insert(i, item)
				want = slices.Insert(want, i, item)
				kept, wantKept = append(kept, p.item(i)), append(wantKept, item)
			} else if held := p.cost(0, n); held+cost(len(item)) <= limit {
				t.Fatalf("step %d: no room for %d bytes beside %d", step, len(item), held)
			}
		case op < 80:
			i := r.IntN(n)
			p.delete(i)
			want = slices.Delete(want, i, i+1)
		case op < 95:
			most, fromTail := 1+r.IntN(3), op%2 == 0
			want = without(want, item, most, fromTail)
			if got := p.remove(item, most, fromTail); got != n-len(want) {
				t.Fatalf("step %d: removed %d, want %d", step, got, n-len(want))
			}
		case op < 97:
			other, wantOther = p.clone(), slices.Clone(want)
		default:
			p, want, other, wantOther = other, wantOther, p, want
		}
		if p.len() != len(want) || cap(p) > 2*limit {
			t.Fatalf("step %d: %d items in %d bytes, want %d", step, p.len(), cap(p), len(want))
		}
		for i := range want {
			if !bytes.Equal(p.item(i), want[i]) {
				t.Fatalf("step %d: item %d is %.4q, want %.4q", step, i, p.item(i), want[i])
			}
		}
	}
	if !slices.EqualFunc(kept, wantKept, bytes.Equal) {
		t.Error("the bytes of an item have changed")
	}
}
