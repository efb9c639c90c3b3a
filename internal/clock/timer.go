package clock

import (
	"context"
	"errors"
	"sync"
	"time"
)

// This file has what happens by itself when a [Deadline] in real time passes.

// AfterFunc calls f in its own goroutine when the deadline passes, unless stop is called before.
func (d Deadline) AfterFunc(f func()) (stop func()) {
	var (
		mu      sync.Mutex // guards timer and stopped
		timer   *time.Timer
		stopped bool
	)
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(d.Left(), func() {
		left := d.Left()
		mu.Lock()
		defer mu.Unlock()
		switch {
		case stopped:
		case left > 0:
			timer.Reset(left)
		default:
			f()
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		stopped = true
		timer.Stop()
	}
}

// Timer returns a channel that is closed when the deadline passes, unless stop is called before.
func (d Deadline) Timer() (passed <-chan struct{}, stop func()) {
	c := make(chan struct{})
	return c, d.AfterFunc(func() { close(c) })
}

// Context is [context.WithDeadline]. The context does not state its deadline, because that may move. A context that is derived from it has
// [context.DeadlineExceeded] only as its cause.
func (d Deadline) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	expire := func() { cancel(context.DeadlineExceeded) }
	if d.length <= 0 {
		expire()
	}
	stop := d.AfterFunc(expire)
	return timeoutContext{ctx}, func() {
		stop()
		cancel(nil)
	}
}

// WithTimeout is [Deadline.Context] of [In].
func WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return In(d).Context(parent)
}

type timeoutContext struct{ context.Context }

func (c timeoutContext) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
