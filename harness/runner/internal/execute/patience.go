package execute

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
)

// rendezvous lets each side of a step see whether another has got what the step waits for. A side that then times out is either slow or
// wrong, so it gets more time, once. A nil rendezvous grants none.
type rendezvous struct {
	patience time.Duration
	want     []string // the condition of a wait; nil accepts any answer

	mu      sync.Mutex
	running int           // sides that have neither answered nor timed out
	met     bool          // some side got what it waited for
	slow    bool          // some side took at least [client.Pulse]
	changed chan struct{} // closed at the next change
}

func newRendezvous(patience time.Duration, sides int, st *verb.Reading) *rendezvous {
	if patience <= 0 || sides < 2 {
		return nil
	}
	p := &rendezvous{patience: patience, running: sides, changed: make(chan struct{})}
	if wait, is := st.Op.(*verb.Wait); is && !wait.Always || verb.Has[*verb.Agree](st) {
		p.want = st.Step.Expect
	}
	return p
}

// waiter is one side's handle on a rendezvous.
type waiter struct {
	*rendezvous
	late bool
}

func (p *rendezvous) waiter() *waiter {
	if p == nil {
		return nil
	}
	return &waiter{rendezvous: p}
}

// answer records a side's answer.
func (w *waiter) answer(a *verdict.Answer) {
	if w == nil {
		return
	}
	n := len(a.Lines)
	met := a.Fault == nil && n > 0 && a.Lines[n-1] != verb.Nothing
	if w.want != nil {
		met = a.Fault == nil && slices.Equal(a.Lines, w.want)
	}
	w.mu.Lock()
	w.slow = w.slow || a.Duration >= client.Pulse
	w.mu.Unlock()
	w.note(met)
}

// wasSlow reports whether a side that has answered was slow.
func (w *waiter) wasSlow() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.slow
}

func (w *waiter) note(met bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.met = w.met || met
	if !w.late {
		w.running--
	}
	close(w.changed)
	w.changed = make(chan struct{})
}

// grant returns the extra time for a side that has timed out. It blocks until another side succeeds, or all have finished or timed out.
func (w *waiter) grant(ctx context.Context) time.Duration {
	if w == nil || w.late {
		return 0
	}
	w.note(false)
	w.late = true
	for {
		w.mu.Lock()
		met, running, changed := w.met, w.running, w.changed
		w.mu.Unlock()
		switch {
		case met:
			return w.patience
		case running == 0:
			return 0
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0
		}
	}
}

// patiently calls read until *end. If that times out and the side is granted more time, it moves *end and goes on.
func patiently[T any](ctx context.Context, c *call, end *slowdown.Deadline, read func(context.Context, time.Duration) (T, error)) (T, error) {
	v, err := slowdown.Await(ctx, *end, timedOut, read)
	if timedOut(err) {
		if more := c.side.waiter.grant(ctx); more > 0 {
			*end = slowdown.After(ctx, more)
			return slowdown.Await(ctx, *end, timedOut, read)
		}
	}
	return v, err
}

func timedOut(err error) bool {
	return client.IsTimeout(err) || errors.Is(err, context.DeadlineExceeded)
}
