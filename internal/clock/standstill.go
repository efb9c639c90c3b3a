package clock

import (
	"sync"
	"time"
)

// A standstill is time in which slotdiff itself does not run, as after Ctrl-Z or in a paused container. slotdiff reads no reply then, and its servers may
// be stopped too, so a standstill counts toward no limit on a server.

const (
	// heartbeat is how often a watched process shows that it runs.
	heartbeat = 50 * time.Millisecond
	// minStandstill is the shortest gap between two heartbeats that is a standstill. A shorter one is the machine's load, which a [Meter] measures.
	minStandstill = 5 * heartbeat
)

// standstills sums up the standstills of this process.
var standstills standstillMeter

type standstillMeter struct {
	mu       sync.Mutex
	watchers int
	lastBeat time.Time // valid while there are watchers
	total    time.Duration
	lastEnd  time.Time // zero before the first standstill
}

// WatchStandstills looks for standstills until stop is called. Without it, all real time counts.
func WatchStandstills() (stop func()) {
	standstills.addWatchers(1)
	beats, done := time.NewTicker(heartbeat), make(chan struct{})
	go func() {
		for {
			select {
			case <-beats.C:
				standstills.read()
			case <-done:
				return
			}
		}
	}()
	return sync.OnceFunc(func() {
		standstills.addWatchers(-1)
		beats.Stop()
		close(done)
	})
}

// StoodStillSince reports whether a standstill has ended after a real time.
func StoodStillSince(t time.Time) bool {
	standstills.read()
	standstills.mu.Lock()
	defer standstills.mu.Unlock()
	return standstills.lastEnd.After(t)
}

func (m *standstillMeter) addWatchers(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.watchers == 0 {
		m.lastBeat = time.Now()
	}
	m.watchers += n
}

// read returns the real time, and the sum of all standstills until then. Each call is a heartbeat, because all timers fire at once after a
// standstill, and whoever asks first must already know of it.
func (m *standstillMeter) read() (now time.Time, stood time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now = time.Now()
	if m.watchers > 0 && now.After(m.lastBeat) { // the clock of testing/synctest is in the past
		if gap := now.Sub(m.lastBeat); gap >= minStandstill {
			m.total, m.lastEnd = m.total+gap-heartbeat, now
		}
		m.lastBeat = now
	}
	return now, m.total
}
