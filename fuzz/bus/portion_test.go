package bus

import (
	"slices"
	"testing"
)

func TestEachInputHasOneEpisode(t *testing.T) {
	all := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}
	for _, episodes := range []uint64{1, 3, 10, 32} {
		var sent []int
		for n := range episodes {
			own := Portion(all, n, episodes)
			if sent = append(sent, own...); len(own) > 1+len(all)/int(episodes) {
				t.Errorf("episode %d of %d has %v", n, episodes, own)
			}
		}
		if slices.Sort(sent); !slices.Equal(sent, all) {
			t.Errorf("%d episodes have %v", episodes, sent)
		}
	}
}
