package server

import (
	"fmt"
	"sync/atomic"
	"time"
)

// clock is Unix time that never goes backward: the real time at startup plus the monotonic time since. In hosted mode it can run faster, so
// that tests need not wait seconds for cluster timeouts. Nodes of one cluster must use the same rate.
type clock struct {
	start   time.Time
	unix    func() int64 // the system clock, which may be stepped, in microseconds
	step    int64        // the last result of stepped
	rate    atomic.Pointer[rate]
	last    atomic.Int64  // the last value returned
	changed chan struct{} // signaled when the rate changes
}

// rate maps real time to clock time: at real time at, the clock reads shows, and it runs times times faster than real time. Both instants
// are in microseconds of Unix time.
type rate struct{ times, at, shows int64 }

// realTimeRate makes a clock follow real time.
var realTimeRate = rate{times: 1}

// parseRate parses "TIMES@AT=SHOWS", or "-" for real time.
func parseRate(text string) (r rate, ok bool) {
	if text == "-" {
		return realTimeRate, true
	}
	n, _ := fmt.Sscanf(text, "%d@%d=%d", &r.times, &r.at, &r.shows)
	return r, n == 3 && r.times > 0 && r.String() == text
}

func (r rate) String() string { return fmt.Sprintf("%d@%d=%d", r.times, r.at, r.shows) }

func newClock(r rate) *clock {
	c := &clock{start: time.Now(), unix: func() int64 { return time.Now().UnixMicro() }, changed: make(chan struct{}, 1)}
	c.rate.Store(&r)
	return c
}

// set changes the rate.
func (c *clock) set(r rate) {
	c.rate.Store(&r)
	select {
	case c.changed <- struct{}{}:
	default: // already signaled
	}
}

// micros returns the current time in microseconds of Unix time.
func (c *clock) micros() int64 {
	r := c.rate.Load()
	wall := c.start.UnixMicro() + time.Since(c.start).Microseconds()
	us := r.shows + (wall-r.at)*r.times
	for {
		// A slower rate that was set late yields times before those already returned.
		last := c.last.Load()
		if us <= last {
			return last
		}
		if c.last.CompareAndSwap(last, us) {
			return us
		}
	}
}

// smallestStep is the smallest change, in microseconds, that counts as a step of the system clock. Smaller differences arise because the
// two clocks are read at different moments.
const smallestStep = 10_000

// stepped returns how far the system clock has been stepped forward since startup, in microseconds, including time spent suspended. Only
// the event loop may call it.
func (c *clock) stepped() int64 {
	ahead := func() int64 { return c.unix() - c.start.UnixMicro() - time.Since(c.start).Microseconds() }
	apart := func(a, b int64) bool { return max(a-b, b-a) > smallestStep }
	// A stall between the readings of the two clocks looks like a step, but does not show again.
	if us := ahead(); apart(us, c.step) && !apart(us, ahead()) {
		c.step = us
	}
	return c.step
}

// realDuration converts microseconds of this clock to real time, at the current rate.
func (c *clock) realDuration(us int64) time.Duration {
	return time.Duration(us) * time.Microsecond / time.Duration(c.rate.Load().times)
}
