package live

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// holdUps records when the machine has held up a node of one cluster, or slotdiff, which relays their packets. A limit leaves such time out, but the
// nodes' own timers do not: a node that gets no processor is rightly flagged by its peers. The value is nil in virtual time, which has no hold-ups.
type holdUps struct {
	mu sync.Mutex
	// slow and stalled are the last times that a hold-up of more than slowWindow and stalledPoll has ended.
	slow, stalled time.Time
	longest       time.Duration
}

const (
	// window is the time between two looks at the nodes' processes.
	window = 250 * time.Millisecond
	// slowWindow is for how much of a window a node may be held up on a machine that keeps up.
	slowWindow = 200 * time.Millisecond
	// stalledPoll is a delay that can change who wins an election, or how long a recovery takes.
	stalledPoll = 400 * time.Millisecond
	// aftermath is how long the effects of a stall may take to show: a node timeout, and the gossip about it.
	aftermath = 5 * time.Second
)

// note records a hold-up that has just ended.
func (h *holdUps) note(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.longest = max(h.longest, d)
	if d > slowWindow {
		h.slow = time.Now()
	}
	if d > stalledPoll {
		h.stalled = time.Now()
	}
}

// watchMachine records the hold-ups of the nodes until ctx ends. Windows in a row that were mostly held up are one hold-up.
func (c *cluster) watchMachine(ctx context.Context) {
	var lasted time.Duration
	for ctx.Err() == nil {
		watch := clock.StartOnCluster(ctx, c.addrs()...)
		due := time.Now().Add(window)
		clock.Sleep(ctx, window)
		heldUp := max(watch.HeldUp(), time.Since(due))
		if heldUp <= slowWindow {
			lasted = 0
		}
		lasted += heldUp
		c.machine.note(lasted)
	}
}

// stalledSince reports whether the machine has stalled since a moment.
func (h *holdUps) stalledSince(t time.Time) bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return clock.StoodStillSince(t) || h.stalled.After(t)
}

// busySince reports whether the machine was slow since a moment, or shortly before it.
func (h *holdUps) busySince(t time.Time) bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return clock.StoodStillSince(t.Add(-aftermath)) || h.slow.After(t.Add(-aftermath))
}

// discount takes the violations that a hold-up may have caused out of a run that has ended, and marks the run as starved if there were any. A node
// is flagged once a PING and its PONG have together taken the node timeout, so a hold-up of half that time can be enough.
//
// A crash, a hang and a broken rule of the protocol stay, because no delay excuses them.
func (h *holdUps) discount(run *record.Run, nodeTimeout time.Duration) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.longest <= max(slowWindow, nodeTimeout/2) {
		return
	}
	needsTime := func(v *record.Violation) bool { return !v.Fatal() && !v.Check.IsRule() }
	if at := slices.IndexFunc(run.Violations, needsTime); at >= 0 {
		run.Starved = true
		run.Awaited = run.Violations[at]
		run.Violations = slices.DeleteFunc(run.Violations, needsTime)
	}
}
