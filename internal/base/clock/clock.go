// Package clock is the time of the servers that a context belongs to. That is real time, unless they run in virtual time.
package clock

import (
	"context"
	"time"
)

// Clock is virtual time.
type Clock interface {
	Now() time.Time
	// Sleep lets the servers run for a duration.
	Sleep(time.Duration)
}

type key struct{}

// With returns a context in which [Now] and [Sleep] use c.
func With(ctx context.Context, c Clock) context.Context { return context.WithValue(ctx, key{}, c) }

// Now returns the servers' time.
func Now(ctx context.Context) time.Time {
	if c, ok := ctx.Value(key{}).(Clock); ok {
		return c.Now()
	}
	return time.Now()
}

// Sleep returns after a duration, or when ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	if c, ok := ctx.Value(key{}).(Clock); ok {
		c.Sleep(d)
		return
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
