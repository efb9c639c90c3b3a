// Package clock is the time of the servers that a context belongs to, and the goroutines that wait for them. That is real time, unless they run
// in virtual time, where the goroutines take turns with the servers.
//
// Every limit on a server is a [Deadline], which counts the server's own time. It leaves out the time in which the server is ready to run and the
// machine holds it up, and the time in which slotdiff itself stands still:
//
//	for end := clock.Limit(ctx, 5*time.Second, node.Addr()); !end.Passed(); {
//		...
//	}
//
// The deadlines of a socket are such limits too ([Conn]). Drivers say which processes a server has ([Meter]). Where they cannot, as for a server that
// somebody else has started, or on a system without Linux's /proc, a limit leaves out only the standstills. Use package time for slotdiff's own
// budgets.
package clock

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Forever is longer than any run.
const Forever = 365 * 24 * time.Hour

// Time is a source of the current time. The zero value is real time.
type Time struct{ virtual runenv.Clock }

// With returns a context in which this package uses c.
func With(ctx context.Context, c runenv.Clock) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Clock = c })
}

// WithScheduler returns the context for a start or a restart of the server that s takes over.
func WithScheduler(ctx context.Context, s runenv.Scheduler) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Scheduler = s })
}

// Of returns the time of a context.
func Of(ctx context.Context) Time { return Time{runenv.Of(ctx).Clock} }

// IsVirtual reports whether the servers run in virtual time.
func (t Time) IsVirtual() bool { return t.virtual != nil }

// Now is [time.Now].
func (t Time) Now() time.Time {
	if t.IsVirtual() {
		return t.virtual.Now()
	}
	return time.Now()
}

// Since is [time.Since].
func (t Time) Since(then time.Time) time.Duration { return t.Now().Sub(then) }

// UntilTick returns the time to the next multiple of a period. Waking the process costs more than a request, so sleepers wake together.
func (t Time) UntilTick(period time.Duration) time.Duration {
	return period - time.Duration(t.Now().UnixNano())%period
}

// Now returns the servers' time.
func Now(ctx context.Context) time.Time { return Of(ctx).Now() }

// Sleep waits for a duration. It reports false if ctx ended first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if c := Of(ctx).virtual; c != nil {
		return !c.RunUntil(d, func() bool { return ctx.Err() != nil })
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Await waits until a channel is closed. It reports false if ctx ended first.
func Await(ctx context.Context, closed <-chan struct{}) bool {
	if c := Of(ctx).virtual; c != nil {
		c.RunUntil(Forever, func() bool { return ctx.Err() != nil || isClosed(closed) })
		return isClosed(closed)
	}
	select {
	case <-closed:
		return true
	case <-ctx.Done():
		return false
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
