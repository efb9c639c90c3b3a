// Package effort measures which share of a campaign's work is search, rather than the reruns that confirm, reduce or replay a failure. Work is the
// time for which inputs run. The package only measures, and does not decide how the time is shared.
package effort

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/campaignenv"
)

// Meter sums up work. The zero value has none.
type Meter struct{ search, reruns atomic.Int64 }

// Reruns returns a context whose work counts as reruns.
func (m *Meter) Reruns(ctx context.Context) context.Context {
	return with(ctx, &campaignenv.Timer{Sum: &m.reruns})
}

// Search returns a context whose work counts as search.
func (m *Meter) Search(ctx context.Context) context.Context {
	return with(ctx, &campaignenv.Timer{Sum: &m.search})
}

func with(ctx context.Context, timer *campaignenv.Timer) context.Context {
	return campaignenv.With(ctx, func(env *campaignenv.Env) { env.Timer = timer })
}

// Begin starts a timer, and end stops it. If timers nest, only the innermost counts. With a nested timer, an engine can leave out the time for which
// its inputs only wait for their turn. Outside a campaign, Begin does nothing.
func Begin(ctx context.Context) (_ context.Context, end func()) {
	outer := campaignenv.Of(ctx).Timer
	if outer == nil {
		return ctx, func() {}
	}
	outer.Nested.Store(true)
	own, began := &campaignenv.Timer{Sum: outer.Sum}, time.Now()
	return with(ctx, own), func() {
		if !own.Nested.Load() {
			own.Sum.Add(int64(time.Since(began)))
		}
	}
}

// Defer stops counting ctx's own time; only nested Begin calls count. An episode that is cut off while it waits then adds no work.
func Defer(ctx context.Context) {
	if outer := campaignenv.Of(ctx).Timer; outer != nil {
		outer.Nested.Store(true)
	}
}

// SearchShare returns the share of search in the work so far, from 0 to 1.
func (m *Meter) SearchShare() float64 {
	search := m.search.Load()
	return float64(search) / float64(max(1, search+m.reruns.Load()))
}
