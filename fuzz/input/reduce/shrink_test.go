package reduce_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
)

// Whichever elements a failure needs, only those remain, after far fewer tries than there are elements.
func TestOnlyWhatIsNeededRemains(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 100 {
		list := r.Perm(1000)
		needed := r.IntN(4) // the elements below this
		tries := 0
		for lo, hi := range reduce.Spans(t.Context(), func() int { return len(list) }) {
			tries++
			if !slices.ContainsFunc(list[lo:hi], func(n int) bool { return n < needed }) {
				list = slices.Delete(list, lo, hi)
			}
		}
		if len(list) != needed || tries > 100 {
			t.Fatalf("%d elements are needed, and %v remain after %d tries", needed, list, tries)
		}
	}
}

// An element can go only once the one before it has, which takes another pass each time.
func TestSingleElementsAreTriedAgain(t *testing.T) {
	list := []int{0, 1, 2, 3, 4}
	for lo, hi := range reduce.Spans(t.Context(), func() int { return len(list) }) {
		if lo == 0 && hi == 1 && len(list) > 1 {
			list = list[1:]
		}
	}
	if !slices.Equal(list, []int{4}) {
		t.Errorf("%v remain", list)
	}
}

func TestBatchesEndWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got [][]reduce.Span
	for batch := range reduce.Batches(ctx, 3, func() int { return 7 }) {
		if got = append(got, batch); len(got) == 2 {
			cancel()
		}
	}
	if want := [][]reduce.Span{{{Lo: 3, Hi: 7}, {Hi: 3}}, {{Lo: 5, Hi: 7}, {Lo: 3, Hi: 5}, {Lo: 1, Hi: 3}}}; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("%v, want %v", got, want)
	}
}
