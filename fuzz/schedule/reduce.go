package schedule

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/sim"
)

// Reduce shrinks a schedule while fails returns true, in at most so many tries. It drops shorter and shorter runs of events (the ddmin of
// Zeller and Hildebrandt), then shortens the delays between the rest. fails must be true for s.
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
	for size := max(1, len(r.best.Events)/2); ; size = max(1, size/2) {
		dropped := false
		for at := 0; at < len(r.best.Events) && r.tries > 0; {
			end := min(at+size, len(r.best.Events))
			if r.accept(without(r.best.Events, at, end, false)) || r.accept(without(r.best.Events, at, end, true)) {
				dropped = true
				continue
			}
			at = end
		}
		if r.tries == 0 || (size == 1 && !dropped) {
			return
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
