package schedule

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/sim"
)

// Reduce shrinks a schedule while fails returns true, calling it at most tries times. It drops shorter and shorter runs of events, then shortens the
// delays between the rest. fails must be true for s.
func Reduce(s *sim.Schedule, tries int, fails func(*sim.Schedule) bool) *sim.Schedule {
	r := &reducer{best: *s, tries: tries, fails: fails}
	r.drop()
	r.shorten()
	return &r.best
}

type reducer struct {
	best  sim.Schedule
	tries int
	fails func(*sim.Schedule) bool
}

// accept keeps events if they still fail.
func (r *reducer) accept(events []sim.Event) bool {
	if r.tries == 0 {
		return false
	}
	r.tries--
	try := r.best
	try.Events = events
	if !r.fails(&try) {
		return false
	}
	r.best = try
	return true
}

// drop removes events, half of them at first and one at a time in the end. It keeps their delay if the failure needs it.
func (r *reducer) drop() {
	for lo, hi := range reduce.Spans(context.Background(), func() int { return len(r.best.Events) }) {
		if !r.accept(without(r.best.Events, lo, hi, false)) && hi < len(r.best.Events) {
			r.accept(without(r.best.Events, lo, hi, true))
		}
	}
}

// without removes events[lo:hi]. With keep, their delay is added to the next event.
func without(events []sim.Event, lo, hi int, keep bool) []sim.Event {
	out := slices.Concat(events[:lo], events[hi:])
	if keep && hi < len(events) {
		for _, ev := range events[lo:hi] {
			out[lo].After += ev.After
		}
	}
	return out
}

func (r *reducer) shorten() {
	for i := range r.best.Events {
		for _, after := range []int64{0, r.best.Events[i].After / 10, r.best.Events[i].After / 2} {
			if after >= r.best.Events[i].After {
				continue
			}
			events := slices.Clone(r.best.Events)
			events[i].After = after
			if r.accept(events) {
				break
			}
		}
	}
}
