package datacmd

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSortWindow(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		a := make([]int, 1+r.IntN(120))
		for i := range a {
			a[i] = r.IntN(1 + r.IntN(200))
		}
		from := r.IntN(len(a))
		to := from + r.IntN(len(a)-from)
		want := slices.Sorted(slices.Values(a))
		got := slices.Clone(a)
		sortWindow(got, cmp.Compare[int], from, to)
		if !slices.Equal(got[from:to+1], want[from:to+1]) {
			t.Fatalf("%v: elements %d to %d are %v, want %v", a, from, to, got[from:to+1], want[from:to+1])
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Fatalf("%v: elements were lost: %v", a, got)
		}
	}
}
