package hyperloglog

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// Merging gives the bytes that raising the registers one by one gives, whichever side is dense.
func TestRaiseTo(t *testing.T) {
	const limit = 3000
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 60 {
		var u, want Union
		var h HLL
		for range 2 {
			h = New()
			highest := []int{3, rankBits + 1}[r.IntN(2)]
			for range []int{5, 900, 20_000}[r.IntN(3)] {
				i, rank := r.IntN(Registers), byte(1+r.IntN(highest))
				h, _, _ = h.Raise(i, rank, limit)
				want[i] = max(want[i], rank)
			}
			if !u.Merge(h) || u != want {
				t.Fatalf("round %d: the union is wrong", round)
			}
		}
		model := slices.Clone(h)
		for i, rank := range want {
			model, _, _ = model.Raise(i, rank, limit)
		}
		if got := h.RaiseTo(&u, limit); !bytes.Equal(got, model) {
			t.Fatalf("round %d: the result is wrong", round)
		}
	}
}
