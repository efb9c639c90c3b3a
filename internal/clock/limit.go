package clock

import (
	"context"
	"errors"
	"sync"
	"time"
)

// running returns the time by which limits are measured. Only the difference of two such times has a meaning.
func (t Time) running() time.Time {
	if t.IsVirtual() {
		return t.virtual.Now()
	}
	now, stood := standstills.read()
	return now.Add(-stood)
}

// Stopwatch measures how long a server takes. It leaves out standstills.
type Stopwatch struct {
	on    Time
	began time.Time
}

// Start starts a stopwatch.
func (t Time) Start() Stopwatch { return Stopwatch{t, t.running()} }

// Start is [Time.Start] in real time.
func Start() Stopwatch { return Time{}.Start() }

// Elapsed returns the time since the start.
func (s Stopwatch) Elapsed() time.Duration { return s.on.running().Sub(s.began) }

// Deadline is the end of a wait for a server. It moves later by each standstill. The zero value has passed.
type Deadline struct {
	on  Time
	end time.Time
}

// In returns the deadline that is d from now.
func (t Time) In(d time.Duration) Deadline { return Deadline{t, t.running().Add(d)} }

// In is [Time.In] in real time.
func In(d time.Duration) Deadline { return Time{}.In(d) }

// At returns the deadline for a real time, as a [net.Conn] is given one. The zero time gives the zero deadline.
func At(t time.Time) Deadline {
	if t.IsZero() {
		return Deadline{}
	}
	_, stood := standstills.read()
	return Deadline{end: t.Add(-stood)}
}

// Time is the inverse of [At], as of now.
func (d Deadline) Time() time.Time {
	if d.end.IsZero() {
		return time.Time{}
	}
	_, stood := standstills.read()
	return d.end.Add(stood)
}

// Left returns the time that is left, unless there is another standstill. It is not positive once the deadline has passed.
func (d Deadline) Left() time.Duration { return d.end.Sub(d.on.running()) }

// Passed reports whether no time is left.
func (d Deadline) Passed() bool { return d.Left() <= 0 }

// Timeout returns a channel that is closed after d of real time without standstills, unless stop is called before.
func Timeout(d time.Duration) (passed <-chan struct{}, stop func()) {
	c := make(chan struct{})
	return c, afterFunc(d, func() { close(c) })
}

// afterFunc is [time.AfterFunc] without standstills.
func afterFunc(d time.Duration, f func()) (stop func()) {
	var (
		mu      sync.Mutex // guards timer and stopped
		timer   *time.Timer
		stopped bool
	)
	mu.Lock()
	defer mu.Unlock()
	end := In(d)
	timer = time.AfterFunc(d, func() {
		mu.Lock()
		defer mu.Unlock()
		switch left := end.Left(); {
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

// WithTimeout is [context.WithTimeout] without standstills. The context does not state its deadline, because that may move. A context that is derived
// from it has [context.DeadlineExceeded] only as its cause.
func WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	expire := func() { cancel(context.DeadlineExceeded) }
	if d <= 0 {
		expire()
	}
	stop := afterFunc(d, expire)
	return timeoutContext{ctx}, func() {
		stop()
		cancel(nil)
	}
}

type timeoutContext struct{ context.Context }

func (c timeoutContext) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
