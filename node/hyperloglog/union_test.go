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
		var u Union
		want := make([]byte, Registers)
		var h HLL
		for range 2 {
			h = New()
			highest := []int{3, rankBits + 1}[r.IntN(2)]
			for range []int{5, 900, 20_000}[r.IntN(3)] {
				i, rank := r.IntN(Registers), byte(1+r.IntN(highest))
				h, _, _ = h.Raise(i, rank, limit)
				want[i] = max(want[i], rank)
			}
			if !u.Merge(h) || !bytes.Equal(u.hll().Registers(), want) {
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

func TestHigher(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		a, b, want := r.Uint64()>>16, r.Uint64()>>16, uint64(0)
		for shift := 0; shift < 8*width; shift += width {
			want |= max(a>>shift&rankMask, b>>shift&rankMask) << shift
		}
		if got := higher(a, b); got != want {
			t.Fatalf("%x and %x give %x, want %x", a, b, got, want)
		}
	}
}
