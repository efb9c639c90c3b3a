// Package effort measures which share of a campaign's work is search, rather than the reruns that confirm, reduce or replay a failure.
// Work is the time for which inputs run. It does not decide how the time is shared.
package effort

import (
	"context"
	"sync/atomic"
	"time"
)

// Meter sums up work. The zero value has none.
type Meter struct{ search, reruns atomic.Int64 }

// span is where work is added, and whether a span within this one has added its own.
type span struct {
	sum    *atomic.Int64
	nested *atomic.Bool
}

type spanKey struct{}

// Reruns returns a context whose work counts as reruns.
func (m *Meter) Reruns(ctx context.Context) context.Context { return with(ctx, &m.reruns) }

// Search returns a context whose work counts as search.
func (m *Meter) Search(ctx context.Context) context.Context { return with(ctx, &m.search) }

func with(ctx context.Context, sum *atomic.Int64) context.Context {
	return context.WithValue(ctx, spanKey{}, span{sum, new(atomic.Bool)})
}

// Begin counts the time until end is called as work, unless work begins in the returned context. An engine can so leave out the time for
// which its inputs only wait for their turn. Outside a campaign it does nothing.
func Begin(ctx context.Context) (_ context.Context, end func()) {
	outer, ok := ctx.Value(spanKey{}).(span)
	if !ok {
		return ctx, func() {}
	}
	outer.nested.Store(true)
	own, began := span{outer.sum, new(atomic.Bool)}, time.Now()
	return context.WithValue(ctx, spanKey{}, own), func() {
		if !own.nested.Load() {
			own.sum.Add(int64(time.Since(began)))
		}
	}
}

// Defer says that the work of ctx is only what begins in it. If nothing does, as in an episode that is cut off while it waits, none is counted.
func Defer(ctx context.Context) {
	if outer, ok := ctx.Value(spanKey{}).(span); ok {
		outer.nested.Store(true)
	}
}

// SearchShare returns the share of search in the work so far, from 0 to 1.
func (m *Meter) SearchShare() float64 {
	search := m.search.Load()
	return float64(search) / float64(max(1, search+m.reruns.Load()))
}
