package tracker

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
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
		passing := &entry{Bug: &Bug{Status: Open, Signature: stack, Kind: Trace, Hits: tc.hits, Runs: 14}, present: No}
		c := &Collection{entries: []*entry{passing, {Bug: &Bug{Status: Open, Signature: stack}, present: tc.other}}}
		c.closeIfFixed(passing)
		if passing.Status != tc.want {
			t.Errorf("%+v: %s", tc, passing.Status)
		}
	}
}

func TestLongReproducerWaitsWhileAShortOneShowsItsBug(t *testing.T) {
	dir := t.TempDir()
	long, short := crashOn(append(slices.Repeat([]string{"PING"}, 20), "GET")...), crashOn("STRLEN")
	short.Signature = long.Signature
	campaign(t, dir, "1", replayer{}, long, short)
	for _, night := range []struct {
		target replayer
		steps  int
	}{{replayer{"GET", "STRLEN"}, long.Steps}, {replayer{"GET"}, 1}} {
		c := load(t, dir, "2")
		c.Review(t.Context(), oneStack{night.target})
		c.Reduce(t.Context(), night.target, time.Hour)
		if got := c.entries[0].Steps; got != night.steps {
			t.Errorf("the target fails on %v: %d steps, want %d", night.target, got, night.steps)
		}
	}
}

// oneStack has all its crashes in the function of GET.
type oneStack struct{ replayer }

func (x oneStack) Show(ctx context.Context, b *Bug, attempt int) ([]*Bug, bool) {
	failures, complete := x.replayer.Show(ctx, b, attempt)
	for _, f := range failures {
		f.Signature = crashOn("GET").Signature
	}
	return failures, complete
}
