// Package effort measures which share of a campaign's work is search, rather than the reruns that confirm, reduce or replay a failure. Work is the
// time for which inputs run. The package only measures, and does not decide how the time is shared.
package effort

import (
	"context"
	"sync/atomic"
	"time"
)

// Meter sums up work. The zero value has none.
type Meter struct{ search, reruns atomic.Int64 }

// Reruns returns a context whose work counts as reruns.
func (m *Meter) Reruns(ctx context.Context) context.Context {
	return with(ctx, &timer{sum: &m.reruns})
}

// Search returns a context whose work counts as search.
func (m *Meter) Search(ctx context.Context) context.Context {
	return with(ctx, &timer{sum: &m.search})
}

// timer measures one piece of work. sum receives the time in nanoseconds, unless nested is set because a timer within this one has added its own.
type timer struct {
	sum    *atomic.Int64
	nested atomic.Bool
}

type timerKey struct{}

func with(ctx context.Context, t *timer) context.Context {
	return context.WithValue(ctx, timerKey{}, t)
}

// Begin starts a timer, and end stops it. If timers nest, only the innermost counts. With a nested timer, an engine can leave out the time for which
// its inputs only wait for their turn. Outside a campaign, Begin does nothing.
func Begin(ctx context.Context) (_ context.Context, end func()) {
	outer, ok := ctx.Value(timerKey{}).(*timer)
	if !ok {
		return ctx, func() {}
	}
	outer.nested.Store(true)
	own, began := &timer{sum: outer.sum}, time.Now()
	return with(ctx, own), func() {
		if !own.nested.Load() {
			own.sum.Add(int64(time.Since(began)))
		}
	}
}

// Defer stops counting ctx's own time; only nested Begin calls count. An episode that is cut off while it waits then adds no work.
func Defer(ctx context.Context) {
	if outer, ok := ctx.Value(timerKey{}).(*timer); ok {
		outer.nested.Store(true)
	}
}

// SearchShare returns the share of search in the work so far, from 0 to 1.
func (m *Meter) SearchShare() float64 {
	search := m.search.Load()
	return float64(search) / float64(max(1, search+m.reruns.Load()))
}
