package campaign

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/register"
)

// Turn is one call of [Run] in [RunInTurns]. It searches, waits for its tasks in the campaign's queue, and writes its result.
//
// Invariant: only the waiting overlaps with other turns, because the other two steps need exclusive use of the drivers and the baseline.
type Turn struct {
	// published is [Start.published] of the combined campaign.
	published string

	queue *triage.Queue
	// limit is when the engine's probes and episodes must have ended, and deadline when the campaign must. Both may be zero.
	limit, deadline time.Time

	// yielded is closed if the search has ended before the tasks. The turn then closes drained after them, and waits for resumed.
	yielded, drained, resumed chan struct{}
	// suspended is set from yielded to resumed.
	suspended atomic.Bool

	// done is closed once summary and err are set.
	done    chan struct{}
	summary *Summary
	err     error
}

// isTimed reports whether there is a turn, and its campaign has a duration.
func (t *Turn) isTimed() bool { return t != nil && !t.deadline.IsZero() }

// start runs the turn in the background, and returns when the next turn may begin.
func (t *Turn) start(ctx context.Context, run func(context.Context) (*Summary, error)) {
	t.yielded, t.drained, t.resumed, t.done = make(chan struct{}), make(chan struct{}), make(chan struct{}), make(chan struct{})
	ctx = register.WithClaim(ctx, t.suspended.Load)
	go func() {
		defer close(t.done)
		t.summary, t.err = run(ctx)
	}()
	select {
	case <-t.done:
	case <-t.yielded:
	}
}

// yield lets other turns search until drained is closed and the scheduler resumes this one.
func (t *Turn) yield(drained <-chan struct{}) {
	t.suspended.Store(true)
	close(t.yielded)
	<-drained
	close(t.drained)
	<-t.resumed
	t.suspended.Store(false)
}

// finishWithin waits up to d for the turn's triage tasks. If they end in time, it waits for the turn's result and returns true.
func (t *Turn) finishWithin(d time.Duration) bool {
	if t.suspended.Load() {
		if !closesWithin(t.drained, d) {
			return false
		}
		close(t.resumed)
	}
	<-t.done
	return true
}

func closesWithin(c <-chan struct{}, d time.Duration) bool {
	select {
	case <-c:
	case <-time.After(d):
	}
	select { // the first select picks at random if both are ready
	case <-c:
		return true
	default:
		return false
	}
}

// SetUp makes an engine. A build that takes the whole turn is canceled, and the engine is left out. t may be nil.
func (t *Turn) SetUp(ctx context.Context, build func(context.Context) (Engine, error)) (Engine, error) {
	if !t.isTimed() {
		return build(ctx)
	}
	ctx, cancel := context.WithCancel(ctx) // the engine may keep it, so it has no deadline
	timer := time.AfterFunc(time.Until(t.limit), cancel)
	eng, err := build(ctx)
	if timer.Stop() {
		return eng, err
	}
	if c, ok := eng.(io.Closer); ok && err == nil {
		_ = c.Close() // the driver's Close reports leftover servers
	}
	return nil, UnsuitedError(noTime)
}

// An engine's optional probes get 1/probeShare of its turn, so that the rest is left for episodes.
const probeShare = 2

// ForOptionalProbes returns the context for the probes that an engine can do without. t may be nil.
func (t *Turn) ForOptionalProbes(ctx context.Context) (context.Context, context.CancelFunc) {
	if t.isTimed() {
		return context.WithTimeout(ctx, time.Until(t.limit)/probeShare)
	}
	return context.WithCancel(ctx)
}
