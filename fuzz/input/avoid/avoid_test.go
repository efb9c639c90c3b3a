package avoid

import (
	"slices"
	"testing"
)

// This is what avoiding misses: a new bug that needs the trigger of a frequent one is met in only a quarter of its episodes.
func TestTriggersAreStillDrawn(t *testing.T) {
	for _, row := range []struct{ failsEvery, least, most int }{{1, 220, 280}, {8, 450, 550}, {20, 1000, 1000}} {
		var l List
		kept := 0
		for seed := range uint64(1000) {
			if l.Draw(seed, func(string) bool { return true }) != nil {
				continue
			}
			kept++
			if kept%row.failsEvery == 0 {
				l.Hit("SORT")
			}
		}
		if kept < row.least || kept > row.most || slices.Contains(l.Avoided(), "SORT") != (kept < 1000) {
			t.Errorf("a bug of one episode in %d: %d of 1000 keep its trigger; named: %v", row.failsEvery, kept, l.Avoided())
		}
	}
}

func TestPartOfATriggerIsNotAvoided(t *testing.T) {
	var l List
	for seed := range uint64(20) {
		l.Hit("MULTI", "SORT")
		if got := l.Draw(seed, func(feature string) bool { return feature == "SORT" }); got != nil {
			t.Fatal(got)
		}
	}
}
