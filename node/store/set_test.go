package store

import (
	"math"
	"slices"
	"strconv"
	"testing"
)

// The numbers of a set come in order, whether it is in a page or is still being loaded.
func TestAppendInts(t *testing.T) {
	numbers := []int64{10, math.MaxInt64, -9, 0, math.MinInt64, 9, -10}
	want := slices.Sorted(slices.Values(numbers))
	stored, loaded := New().NewSet([]byte("0"), len(numbers)).Dict(), NewDict(Set)
	for _, n := range numbers {
		stored.Add(strconv.AppendInt(nil, n, 10))
		loaded.Set(strconv.AppendInt(nil, n, 10), nil)
	}
	for name, d := range map[string]*Dict{"stored": stored, "loaded": loaded} {
		if got := d.AppendInts(nil); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
