package execute

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/clock"
)

// rendezvous lets each side of a step see whether another side has got what the step waits for. A side that then times out is either slow or wrong,
// so it gets more time, once. A nil rendezvous grants none.
type rendezvous struct {
	patience time.Duration
	want     []string // the condition of a wait; nil accepts any answer

	mu      sync.Mutex
	running int           // sides that have neither answered nor timed out
	met     bool          // some side got what it waited for
	took    time.Duration // how long that side needed
	changed chan struct{} // closed at the next change
}

func newRendezvous(patience time.Duration, sides int, st *verb.Reading) *rendezvous {
	if patience <= 0 || sides < 2 {
		return nil
	}
	return &rendezvous{patience: patience, want: conditionOf(st), running: sides, changed: make(chan struct{})}
}

// conditionOf returns the answer that a step polls for. It is nil if the step takes whatever arrives.
func conditionOf(st *verb.Reading) []string {
	if wait, is := st.Op.(*verb.Wait); is && !wait.Always || verb.Has[*verb.Agree](st) {
		return st.Step.Expect
	}
	return nil
}

// hasArrived reports whether a side has got what it waited for. want comes from [conditionOf].
func hasArrived(a *verdict.Answer, want []string) bool {
	if want != nil {
		return a.Fault == nil && slices.Equal(a.Lines, want)
	}
	return a.Fault == nil && len(a.Lines) > 0 && a.Lines[len(a.Lines)-1] != verb.Nothing
}

// waiter is one side's handle on a [rendezvous], through which it learns whether another side has got what the step waits for.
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
	met := hasArrived(a, w.want)
	w.mu.Lock()
	if met {
		w.took = a.Duration
	}
	w.mu.Unlock()
	w.note(met)
}

// other reports whether another side is still within its time. took is how long a side needed to get what it waited for, and is zero if no side has
// got it.
func (w *waiter) other() (waiting bool, took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.running > 1, w.took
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

// patiently calls read until *end. If that times out and the side gets more time, it moves *end and goes on.
func patiently[T any](ctx context.Context, c *call, end *clock.Deadline, read func(context.Context, time.Duration) (T, error)) (T, error) {
	for {
		v, err := end.Await(ctx, timedOut, read)
		if !timedOut(err) || ctx.Err() != nil {
			return v, err
		}
		more := c.side.overtime(ctx)
		if more == 0 {
			more = c.side.waiter.grant(ctx)
		}
		if more == 0 {
			return v, err
		}
		*end = end.Anew(more)
	}
}

func timedOut(err error) bool {
	return client.IsTimeout(err) || errors.Is(err, context.DeadlineExceeded)
}
