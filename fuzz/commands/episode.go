package commands

import (
	"context"
	"crypto/sha256"
	"math/rand/v2"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// episode is the stream of one seed.
type episode struct {
	e    *Engine
	seed uint64
	topo *cmdgen.Topology
	gen  *cmdgen.Generator
	p    *session
	// support is the target's, without the commands that the stream steers away from.
	support *cmdgen.Support
	// sum is the digest of the stream. It is zero if the stream ended early.
	sum [sha256.Size]byte
	// causes holds the causes of the differences after which the stream continued.
	causes map[string]bool
	// seen holds the first difference of each of those causes that the baseline does not accept.
	seen []*difference
}

const (
	// maxShrunk limits how many new causes of one episode are shrunk before the next episode begins.
	maxShrunk = 32
	// keysEvery is the number of windows between two comparisons of the keys.
	keysEvery = 16
)

// newEpisode prepares the stream of a seed. It sends nothing.
func (e *Engine) newEpisode(seed uint64) *episode {
	ep := &episode{e: e, seed: seed, topo: cmdgen.NewTopology(rand.New(rand.NewPCG(seed, 1)), e.bed.layout), causes: map[string]bool{}}
	ep.topo.Config = cmdgen.DrawConfig(seed, e.bed.support.Directives)
	ep.support = e.steer.support(e.target, seed)
	var avoided []string
	if e.opts.Bugs != nil {
		avoided = e.opts.Bugs.Avoided(e.Name(), seed)
	}
	ep.support = skipping(ep.support, avoided)
	ep.gen = cmdgen.NewGenerator(seed, ep.topo, nodeIDs(), ep.support, e.opts.Window)
	for range avoided {
		ep.gen.Held[avoid.HeldAs]++
	}
	ep.gen.NoWaits = e.bed.sides[oracleSide].stallsBehindBlock
	ep.gen.Snippets = e.snippets
	ep.gen.Only(e.opts.Only)
	if isFocused(seed) {
		ep.gen.Focus()
	}
	ep.p = &session{bed: e.bed, coverage: newCoverage(e.catalog), gen: ep.gen, lockstep: e.opts.Lockstep, pass: ep.pass}
	return ep
}

// isFocused reports whether the stream of a seed stays on a few keys. Half of them do.
func isFocused(seed uint64) bool { return seed>>32&1 == 1 }

// pass records a difference and lets the stream continue if both sides still hold the same data. Whether the cause is new must not
// matter for that, because a stream must not depend on earlier episodes.
func (ep *episode) pass(d *difference) bool {
	if !d.harmless {
		return false
	}
	if cause := d.cause(); !ep.causes[cause] {
		ep.causes[cause] = true
		if !ep.e.accepted(d) {
			d.sent = len(ep.p.sent)
			ep.seen = append(ep.seen, d)
		}
	}
	return true
}

// window returns the buffer for the n-th window of an episode.
func (e *Engine) window(n int) *cmdgen.Window {
	for len(e.windows) <= n {
		e.windows = append(e.windows, &cmdgen.Window{})
	}
	return e.windows[n]
}

// run sends the stream and returns the difference that ended it, if any. The next window is generated while the servers work.
func (ep *episode) run(ctx context.Context) (*difference, error) {
	sum := sha256.New()
	for _, d := range ep.topo.Config {
		sum.Write([]byte(d[0] + " " + d[1] + "\n"))
	}
	w := ep.e.window(0)
	ep.gen.Next(w)
	for n := 1; ep.p.pairs < uint64(ep.e.opts.Commands); n++ {
		ep.p.send(w)
		sum.Write(w.Buf)
		w = ep.e.window(n)
		ep.gen.Next(w)
		d, err := ep.p.receive(ctx)
		if d == nil && err == nil && !ep.p.tainted {
			d, err = ep.afterWindow(ctx, n)
		}
		ep.e.underway.Store(ep.p.compared())
		ep.passReports()
		if d != nil || err != nil || ep.p.tainted {
			return d, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	sum.Sum(ep.sum[:0])
	defer ep.passReports()
	return ep.final(ctx)
}

// passReports records the crash reports of servers that keep running.
func (ep *episode) passReports() {
	for _, d := range ep.e.bed.loggedReports() {
		ep.pass(d)
	}
}

// afterWindow compares the state after the n-th window.
func (ep *episode) afterWindow(ctx context.Context, n int) (*difference, error) {
	if w := ep.p.sent[len(ep.p.sent)-1]; ep.e.opts.Lockstep && w.Len() < 8 {
		return nil, nil
	}
	d, err := ep.p.counts(ctx)
	if d == nil && err == nil && n%keysEvery == 0 {
		d, err = ep.p.keys(ctx, 4, n/keysEvery)
	}
	if d == nil && err == nil && n%(4*keysEvery) == 0 {
		d, err = ep.p.invariants(ctx)
	}
	return d, err
}

// final compares the complete state.
func (ep *episode) final(ctx context.Context) (*difference, error) {
	d, err := ep.p.keys(ctx, 1, 0)
	causes := len(ep.causes)
	if d == nil && err == nil {
		d, _, err = ep.p.ask(ctx, ep.p.supported(state.ClientQueries...))
	}
	switch {
	case d != nil || err != nil || len(ep.causes) != causes: // the facts would only repeat a difference in those replies
		ep.p.facts.Add(outcome.AfterFailure, 1)
	case ep.e.bed.layout != cmdgen.LayoutPuppets: // real peers have timers
		ep.p.facts.Add(outcome.Timers, 1)
	case ep.e.opts.Baseline.AllowsUnrecorded():
		ep.p.facts.Add(outcome.BuiltInBaseline, 1)
	default:
		d, err = ep.p.snapshot(ctx)
	}
	if d == nil && err == nil {
		d, err = ep.p.invariants(ctx)
	}
	return d, err
}

// ops returns the stream up to a difference, and the queries that show it. After a crash it includes the entire last window: a server
// writes many replies at once, so it may have executed a command that it has not answered.
func (ep *episode) ops(d *difference) []cmdgen.Op { return ep.opsFrom(0, d) }

// tail applies the function [tail] to [episode.ops], without decoding the earlier windows.
func (ep *episode) tail(d *difference) []cmdgen.Op {
	first := max(0, d.sent-1)
	for n := 0; first > 0 && n < maxTail+DefaultWindow; n += ep.p.sent[first].Len() {
		first--
	}
	return tail(ep.opsFrom(first, d), d)
}

func (ep *episode) opsFrom(first int, d *difference) []cmdgen.Op {
	var out []cmdgen.Op
	for i := first; i < d.sent; i++ {
		w := ep.p.sent[i]
		ops := w.Ops()
		differsInCommand := d.differs() && d.command >= 0 && d.command < len(ops)
		if i == d.window && w.Mode == cmdgen.ModeCount && differsInCommand {
			ops = ops[:d.command+1]
		}
		out = append(out, ops...)
	}
	return append(out, d.after...)
}
