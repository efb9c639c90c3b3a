package execute

import (
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
)

// fastClock speeds up the clock of a side's nodes while a step waits for one of those nodes' timers. Between waits the clock runs in real time, so
// steps that must finish before a timer fires have as long as usual.
type fastClock struct {
	speed int // the speed-up during a wait; 1 means none
	nodes []oracle.PacedNode

	mu      sync.Mutex
	setting oracle.Pace // shared by all nodes
}

// waitThreshold is how long a step may take before it counts as waiting. An immediate answer comes sooner.
const waitThreshold = 3 * time.Millisecond

// blockThreshold is how long a command may take before it counts as blocked.
const blockThreshold = 50 * time.Millisecond

// accelerate speeds up the clock once after has elapsed, until restore is called.
func (t *fastClock) accelerate(after time.Duration) (restore func()) {
	if t.speed <= 1 {
		return func() {}
	}
	if after <= 0 {
		t.set(t.speed)
		return func() { t.set(1) }
	}
	var mu sync.Mutex
	restored := false
	timer := time.AfterFunc(after, func() {
		mu.Lock()
		defer mu.Unlock()
		if !restored {
			t.set(t.speed)
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		restored = true
		if !timer.Stop() {
			t.set(1)
		}
	}
}

// set changes the clock speed of all nodes at the same instant.
func (t *fastClock) set(times int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	t.setting = oracle.Pace{Times: times, At: now, Shows: t.setting.Show(now)}
	for _, n := range t.nodes {
		n.SetPace(t.setting)
	}
}

// now returns the clock setting for a new node.
func (t *fastClock) now() oracle.Pace {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.setting
}

// join adds a node that was started with the setting that [fastClock.now] returned. No step may be waiting meanwhile.
func (t *fastClock) join(n oracle.Node) {
	if p, ok := n.(oracle.PacedNode); ok && t.speed > 1 {
		t.nodes = append(t.nodes, p)
	}
}

// real converts d on the accelerated clock to real time.
func (t *fastClock) real(d time.Duration) time.Duration { return d / time.Duration(t.speed) }
