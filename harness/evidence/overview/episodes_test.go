package overview

import (
	"slices"
	"strings"
	"testing"
)

func TestEpisodesFinishInAnyOrder(t *testing.T) {
	e := Episodes{First: 10, Next: 10, End: 20, TakenOver: []uint64{15}}
	for _, n := range []uint64{15, 12, 10, 17, 12, 11, 10} {
		e.Finish(n)
	}
	if e.Next != 13 || !slices.Equal(e.Later, []uint64{15, 17}) || !strings.Contains(e.Shortfall(), "only 4 of its 9") {
		t.Errorf("%+v: %s", e, e.Shortfall())
	}
}
