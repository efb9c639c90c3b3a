package live

import (
	"sync/atomic"
	"time"
)

// Load is what the reference's clusters show of the machine. The machine is blamed for a delay only while they are slow as well. A nil Load
// is never busy.
type Load struct {
	slow atomic.Pointer[time.Time] // when a poll of the reference was last slow
}

const (
	// slowPoll is how long a round of the monitor may take beyond its pause on a machine that keeps up.
	slowPoll = 200 * time.Millisecond
	// aftermath is how long the effects of a stall may take to show: a node timeout, and the gossip about it.
	aftermath = 5 * time.Second
)

// note records how late a poll of the reference was.
func (l *Load) note(late time.Duration) {
	if l != nil && late > slowPoll {
		l.slow.Store(new(time.Now()))
	}
}

// busySince reports whether the reference was slow since a moment, or shortly before it.
func (l *Load) busySince(t time.Time) bool {
	if l == nil {
		return false
	}
	slow := l.slow.Load()
	return slow != nil && t.Sub(*slow) < aftermath
}
