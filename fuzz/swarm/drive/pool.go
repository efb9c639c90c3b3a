package drive

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// A cluster serves at most maxUses traces, so that its history is short enough to rerun dozens of times. It stays idle for at most maxIdle, and the
// pool keeps about maxWaiting idle clusters.
const (
	maxUses    = 16
	maxIdle    = 8 * time.Second
	maxWaiting = 24
)

// Queue is how many runs with [Options].Queued share one cluster. Starting a node costs as much as several runs.
const Queue = 4

// demand counts the runs of one set-up.
type demand struct {
	// queued counts the runs with [Options].Queued, and served those of them that have a cluster. urgent counts the other runs that wait for one.
	queued, served, urgent int
	// forming counts the clusters that are being formed, and spent those that could not be used again.
	forming, spent int
}

// due returns how many queued runs may take a cluster now.
func (d *demand) due() int { return max(0, (d.queued+Queue-1)/Queue-d.served) }

// admitsQueued reports whether a queued run may take one of the ready clusters.
func (d *demand) admitsQueued(ready int) bool { return d.due() > 0 && ready > d.urgent }

// Pool has the clusters of one build. It is safe for concurrent use.
type Pool struct {
	// Server is that build.
	Server *Server
	// Input, if not nil, describes a trace for the register. The pool needs that for the clusters that it forms in advance.
	Input func(*trace.Trace) register.Input

	reference *Server
	ctx       context.Context
	cancel    context.CancelFunc
	// background waits for the clusters that are being formed or stopped.
	background sync.WaitGroup

	mu sync.Mutex
	// waiting has the clusters that are ready, the oldest first. changed is closed when a run may have got its turn.
	waiting []waiting
	changed chan struct{}
	// demands is by set-up.
	demands map[string]*demand
	late    []*Result
	err     error
}

// waiting is an idle cluster.
type waiting struct {
	*cluster
	key   string
	since time.Time
	// err is why it has not formed.
	err error
}

// NewPool returns an empty pool. reference is the other build of mixed clusters. If it is nil, they have only s.
func NewPool(ctx context.Context, s, reference *Server) *Pool {
	p := &Pool{Server: s, reference: cmp.Or(reference, s), changed: make(chan struct{}), demands: map[string]*demand{}}
	p.ctx, p.cancel = context.WithCancel(slowdown.With(ctx, s.Slowdown))
	return p
}

// Warm begins to form some clusters.
func (p *Pool) Warm(setup trace.Setup, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.order(p.demandFor(setup.String()), setup, n)
}

// demandFor requires p.mu.
func (p *Pool) demandFor(key string) *demand {
	p.demands[key] = cmp.Or(p.demands[key], &demand{})
	return p.demands[key]
}

// order starts forming clusters until n are being formed. p.mu is held.
func (p *Pool) order(d *demand, setup trace.Setup, n int) {
	for ; d.forming < n; d.forming++ {
		p.background.Go(func() { p.form(d, setup) })
	}
}

// take returns the first cluster of a set-up that is formed or released. It is nil if ctx ends first.
func (p *Pool) take(ctx context.Context, setup *trace.Setup, o Options) (*cluster, error) {
	if table := runenv.Of(ctx).BreakpointTable; table != "" && o.Fresh { // the waiting clusters have other breakpoints
		return p.start(runenv.With(p.ctx, func(env *runenv.Env) { env.BreakpointTable = table }), *setup)
	}
	key := setup.String()
	p.mu.Lock()
	defer p.mu.Unlock()
	d := p.demandFor(key)
	if o.Queued {
		d.queued++
	} else {
		d.urgent++
		defer func() { d.urgent-- }()
	}
	p.sweep()
	defer p.notify()
	for ctx.Err() == nil {
		at, ready := p.find(key, o.Fresh)
		wanted := max(d.urgent+o.Spares, d.due()+min(d.spent, d.queued/Queue)) // about one run in Queue ends its cluster
		if !o.Fresh && !o.Queued {                                             // the clusters of queued runs come back sooner than new ones form
			ready += d.served / 2
		}
		p.order(d, *setup, wanted-ready)
		if at >= 0 && (!o.Queued || d.admitsQueued(ready)) {
			w := p.waiting[at]
			if p.waiting = slices.Delete(p.waiting, at, at+1); o.Queued {
				d.served++
			}
			return w.cluster, w.err
		}
		changed := p.changed
		p.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		p.mu.Lock()
	}
	if o.Queued {
		d.queued--
	}
	return nil, ctx.Err()
}

// find counts the waiting clusters of a set-up. at is the one to take, or -1. Fresh ones are kept for the runs that need them.
func (p *Pool) find(key string, fresh bool) (at, n int) {
	at = -1
	for i, w := range p.waiting {
		if w.key == key && (!fresh || w.history == nil) {
			if n++; at < 0 || w.history != nil {
				at = i
			}
		}
	}
	return at, n
}

// notify wakes the runs that wait. p.mu is held.
func (p *Pool) notify() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// start returns a new cluster, even if that has not formed.
func (p *Pool) start(ctx context.Context, setup trace.Setup) (*cluster, error) {
	c := &cluster{setup: setup, server: p.Server, world: realWorld{}, patience: Patience}
	if c.ctx, c.cancel = context.WithCancel(ctx); setup.TLS {
		c.ctx = transport.With(c.ctx, transport.Trusted())
	}
	if p.Input != nil {
		c.ctx = register.Begin(c.ctx, p.Input(&trace.Trace{Setup: setup}))
	}
	return c, c.form(p.reference)
}

func (p *Pool) form(d *demand, setup trace.Setup) {
	c, err := p.start(p.ctx, setup)
	p.mu.Lock()
	defer p.mu.Unlock()
	d.forming--
	p.offer(c, err)
}

// offer adds a cluster to the idle list. p.mu is held.
func (p *Pool) offer(c *cluster, err error) {
	p.waiting = append(p.waiting, waiting{c, c.setup.String(), time.Now(), err})
	p.notify()
}

func (p *Pool) release(c *cluster, o Options) {
	p.mu.Lock()
	defer p.mu.Unlock()
	d := p.demandFor(c.setup.String())
	if o.Queued {
		d.queued, d.served = d.queued-1, d.served-1
	}
	if c.spent || o.Fresh || len(c.history) >= maxUses {
		d.spent++
		p.notify()
		p.discard(c)
	} else {
		p.offer(c, nil)
	}
}

func (p *Pool) discard(c *cluster) {
	p.background.Go(func() {
		err := c.stop()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.err = cmp.Or(p.err, err)
	})
}

// sweep discards the clusters that have waited too long, or have crashed since their last trace. p.mu is held.
func (p *Pool) sweep() {
	surplus := len(p.waiting) - maxWaiting
	p.waiting = slices.DeleteFunc(p.waiting, func(w waiting) bool {
		if v := w.crashed(); v != nil && w.history != nil {
			idle := trace.Step{Verb: trace.Sleep, N: int(min(maxIdle, time.Since(w.since)).Milliseconds())}
			at := len(w.history) - 1
			last := w.history[at].With(append(slices.Clip(w.history[at].Steps), idle))
			p.late = append(p.late, &Result{Trace: last, History: w.history[:at], Violations: []*record.Violation{v}, Logs: w.logs()})
		} else if time.Since(w.since) < maxIdle && (surplus <= 0 || p.demands[w.key].urgent > 0) {
			return false
		}
		surplus--
		p.discard(w.cluster)
		return true
	})
}

// Late returns the crashes of clusters that were waiting for their next trace, each once.
func (p *Pool) Late() (late []*Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sweep()
	late, p.late = p.late, nil
	return late
}

// Rest stops the clusters that are idle or being formed. No trace may be running.
func (p *Pool) Rest() {
	p.background.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.waiting {
		p.discard(w.cluster)
	}
	p.waiting = nil
}

// Close stops all clusters. No trace may be running.
func (p *Pool) Close() error {
	p.cancel()
	p.background.Wait()
	for _, w := range p.waiting {
		p.err = errors.Join(p.err, w.stop())
	}
	p.waiting = nil
	return p.err
}
