package live

import (
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// Load is the machine load, as measured by the reference's clusters and slotdiff's own timers. The machine is blamed for a delay only while they are
// slow as well. A nil Load is never busy.
type Load struct {
	// slow and stalled are the last times that a timer or a poll was late by more than slowPoll and stalledPoll, respectively.
	slow, stalled atomic.Pointer[time.Time]
}

const (
	// slowPoll is how long a round of the monitor may take beyond its pause on a machine that keeps up.
	slowPoll = 200 * time.Millisecond
	// stalledPoll is a delay that can change who wins an election, or how long a recovery takes.
	stalledPoll = 400 * time.Millisecond
	// aftermath is how long the effects of a stall may take to show: a node timeout, and the gossip about it.
	aftermath = 5 * time.Second
)

// note records how late a timer or a poll of the reference was.
func (l *Load) note(late time.Duration) {
	if l != nil && late > slowPoll {
		l.slow.Store(new(time.Now()))
	}
	if l != nil && late > stalledPoll {
		l.stalled.Store(new(time.Now()))
	}
}

// stalledSince reports whether the machine has stalled since a moment.
func (l *Load) stalledSince(t time.Time) bool {
	if l == nil {
		return false
	}
	return clock.StoodStillSince(t) || l.stalled.Load() != nil && l.stalled.Load().After(t)
}

// busySince reports whether the machine was slow since a moment, or shortly before it.
func (l *Load) busySince(t time.Time) bool {
	if l == nil {
		return false
	}
	return clock.StoodStillSince(t.Add(-aftermath)) || l.slow.Load() != nil && t.Sub(*l.slow.Load()) < aftermath
}
