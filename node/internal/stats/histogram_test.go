package stats

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The levels are the sums of the fine buckets, also for values next to a level's end.
func TestLevelsSumTheBuckets(t *testing.T) {
	r, l := rand.New(rand.NewPCG(1, 2)), newLatencies()
	for range 5000 {
		l.record(r.Int64N(1 << r.IntN(33)))
		l.record(levelEnd(r.IntN(len(l.levels))) + r.Int64N(3) - 1)
	}
	want, level := make([]int64, len(l.levels)), 0
	for _, bar := range l.fine.Distribution() {
		if bar.From > 1<<(firstLevelBits+level) {
			if bar.From != levelEnd(level)+1 {
				t.Errorf("level %d ends at %d, but the next bucket begins at %d", level, levelEnd(level), bar.From)
			}
			level++
		}
		want[level] += bar.Count
	}
	if !slices.Equal(l.levels[:], want) {
		t.Errorf("got %v, want %v", l.levels, want)
	}
}
