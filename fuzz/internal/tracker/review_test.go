package tracker

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/failure"
)

// The cost is that a race which really is fixed stays open until the other bug is too.
func TestRaceStaysOpenWhileItsStackShows(t *testing.T) {
	for _, tc := range []struct {
		hits  int
		other Answer
		want  Status
	}{
		{2, Yes, Open},
		{2, No, Fixed},
		{14, Yes, Fixed},
	} {
		stack := failure.Crash("signal 11 in f")
		passing := &entry{Bug: &Bug{Status: Open, Signature: stack, Reproducer: Reproducer{Kind: Trace, Hits: tc.hits, Runs: 14}}, present: No}
		c := &Collection{entries: []*entry{passing, {Bug: &Bug{Status: Open, Signature: stack}, present: tc.other}}}
		c.closeIfFixed(passing)
		if passing.Status != tc.want {
			t.Errorf("%+v: %s", tc, passing.Status)
		}
	}
}
