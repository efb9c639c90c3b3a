package commands

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// What Options mean by zero.
const (
	DefaultWindow   = 512
	DefaultCommands = 50_000
)

// Options say what an Engine works with.
type Options struct {
	Oracle, Target oracle.Driver
	// Window is how many commands a window has at most. Zero: DefaultWindow.
	Window int
	// Commands is how many an episode sends. Zero: DefaultCommands.
	Commands int
	// Only names the commands that are run, or their groups in COMMAND DOCS ("stream"). Of the others the routes are compared. Nil: all.
	Only []string
	// Large is how many episodes there are to one with values, argument counts or replies around 2^16 or 2^20. Zero: none has them.
	Large int
	// Lockstep sends one command at a time.
	Lockstep bool
	// ShrinkBudget bounds how long the stream of a new difference is shortened before it is handed
	// over. Zero: 20 s. Negative: it is not shortened.
	ShrinkBudget time.Duration
	// Corpus are cases whose commands come up in streams.
	Corpus []*scenario.Case
	// Progress is told in one line what takes time. It may be nil.
	Progress func(line string)
}

// Engine is a campaign.Engine. It starts its two nodes at the first episode; Close stops them.
type Engine struct {
	opts     Options
	bed      *testbed
	target   *support            // nil until the target has been probed; never changed after that
	windows  []*window           // reused by every episode
	known    map[string]*finding // by cause
	snippets []snippet
	reached  map[string]bool    // tokens, in all episodes
	queued   []triage.Candidate // what was found between episodes; the next one hands it over
	last     []op               // the stream of the candidate made last, and its topology
	lastTopo *topology
	lastSent func() (*topology, []op) // what was played last; nil: nothing
}

// finding is what was made of the first difference of a cause.
type finding struct {
	c    *scenario.Case
	kind triage.Kind
	note string
}

// New makes an engine; nothing is started yet.
func New(opts Options) *Engine {
	if opts.Window == 0 {
		opts.Window = DefaultWindow
	}
	if opts.Commands == 0 {
		opts.Commands = DefaultCommands
	}
	if opts.ShrinkBudget == 0 {
		opts.ShrinkBudget = 20 * time.Second
	}
	if opts.Progress == nil {
		opts.Progress = func(string) {}
	}
	return &Engine{
		opts:     opts,
		bed:      &testbed{sides: [2]*side{{name: "oracle", driver: opts.Oracle}, {name: "target", driver: opts.Target}}},
		snippets: snippets(opts.Corpus), reached: map[string]bool{},
		known: map[string]*finding{},
	}
}

// Close stops the nodes.
func (e *Engine) Close() error {
	e.bed.close()
	return nil
}

// Name implements campaign.Engine.
func (e *Engine) Name() string { return "commands" }

// prepare starts the nodes and learns what streams leave out for this target.
func (e *Engine) prepare(ctx context.Context) error {
	if e.target != nil {
		return nil
	}
	sup, err := e.probe(ctx)
	if err == nil {
		e.target = sup
	}
	return err
}

// episode is one run of a seed.
type episode struct {
	e      *Engine
	seed   uint64
	topo   *topology
	gen    *generator
	p      *session
	sum    [sha256.Size]byte
	every  int             // windows between two looks at the keys
	causes map[string]bool // causes of differences behind which the stream went on
	unseen []*difference   // the first of each that no earlier episode had met
}

// maxUnseen is how many new causes an episode hands over: each is shortened before the next episode begins.
const maxUnseen = 32

// newEpisode makes the stream of a seed; nothing is sent.
func (e *Engine) newEpisode(seed uint64) *episode {
	ep := &episode{e: e, seed: seed, topo: newTopology(rand.New(rand.NewPCG(seed, 1))), every: 16, causes: map[string]bool{}}
	nodes := [][]byte{[]byte(nodeID(nodeName)), []byte(nodeID("p")), []byte(nodeID("q"))}
	ep.gen = newGenerator(seed, ep.topo, nodes, e.target, e.opts.Window)
	ep.gen.snippets = e.snippets
	ep.gen.only(e.opts.Only)
	ep.p = &session{bed: e.bed, coverage: newCoverage(), gen: ep.gen, lockstep: e.opts.Lockstep, pass: ep.pass}
	return ep
}

// pass notes a difference and lets the stream go on behind it if both sides still hold the same. Whether it was met before makes no
// difference to that: what is sent must not depend on earlier episodes.
func (ep *episode) pass(d *difference) bool {
	if !d.harmless {
		return false
	}
	if cause := d.cause(); !ep.causes[cause] {
		ep.causes[cause] = true
		if ep.e.known[cause] == nil && len(ep.unseen) < maxUnseen {
			d.sent = len(ep.p.sent)
			ep.unseen = append(ep.unseen, d)
		}
	}
	return true
}

// window is the n-th of the episode, to be filled.
func (e *Engine) window(n int) *window {
	for len(e.windows) <= n {
		e.windows = append(e.windows, &window{})
	}
	return e.windows[n]
}

// Episode implements campaign.Engine.
func (e *Engine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	if err := e.prepare(ctx); err != nil {
		return campaign.Stats{}, e.queued, err
	}
	if e.isLarge(seed) {
		return e.largeEpisode(ctx, seed)
	}
	ep := e.newEpisode(seed)
	err := e.died()
	if err == nil {
		err = e.bed.build(ctx, ep.topo)
	}
	if err != nil {
		err = e.setUpFailed(ctx, err)
		if errors.Is(err, errDiedLater) {
			late := e.queued
			e.queued = nil
			return campaign.Stats{Restarts: 1}, late, nil
		}
		return campaign.Stats{}, nil, err
	}
	e.lastSent = func() (*topology, []op) { return ep.topo, ep.ops(&difference{window: -1, sent: len(ep.p.sent)}) }
	d, err := ep.run(ctx)
	stats := campaign.Stats{Commands: ep.p.pairs, Windows: ep.p.windows, Tokens: ep.p.coverage.tokens(), Digest: ep.sum, Held: ep.gen.held, Case: e.corpusCase(ep)}
	if err != nil && ctx.Err() != nil {
		return stats, append(e.queued, e.unshrunk(ep)...), ctx.Err()
	}
	if err != nil {
		return stats, nil, fmt.Errorf("fuzz commands: seed %d: %w", seed, err)
	}
	found := append(e.queued, e.loggedReports()...)
	e.queued = nil
	for _, cause := range slices.Sorted(maps.Keys(ep.causes)) {
		if k := e.known[cause]; k != nil {
			found = append(found, triage.Candidate{Case: k.c, Kind: k.kind, Note: k.note, Again: true})
		}
	}
	if d == nil && seed%quirkCheckEvery == 0 && !ep.p.tainted && !ep.topo.replica && ep.topo.state() == "ok" {
		tokens, faults, err := e.quirkCheck(ctx, ep)
		if found = append(found, faults...); err != nil {
			return stats, found, err
		}
		stats.Tokens = append(stats.Tokens, tokens...)
		slices.Sort(stats.Tokens)
	}
	if d != nil {
		if d.fault != faultDiffers {
			stats.Restarts++
			e.stopFailed(d)
		}
		d.sent = len(ep.p.sent)
		ep.unseen = slices.Insert(ep.unseen, 0, d)
	}
	for i, d := range ep.unseen {
		if i > 0 && ctx.Err() != nil {
			ep.unseen = ep.unseen[i:]
			return stats, append(found, e.unshrunk(ep)...), ctx.Err()
		}
		c, err := e.candidate(ctx, ep.seed, ep.topo, ep.ops(d), d)
		if c != nil {
			found = append(found, *c)
		}
		if err != nil {
			return stats, found, err
		}
	}
	return stats, found, nil
}

// unshrunk returns the new differences of an episode that was cut off, each with the end of its stream.
func (e *Engine) unshrunk(ep *episode) (found []triage.Candidate) {
	for _, d := range ep.unseen {
		if !staleErrno(d) {
			ops := ep.ops(d)
			c := caseOf(ep.topo, ops[max(0, len(ops)-maxTail):], d.note(), ep.seed)
			found = append(found, triage.Candidate{Case: c, Kind: faultKinds[d.fault][d.side], Note: d.note()})
		}
	}
	return found
}

// stopFailed stops the side that has a fault, and the other if it has the same: under --control both are of one make.
func (e *Engine) stopFailed(d *difference) {
	for i, s := range e.bed.sides {
		if s.node != nil && (i == d.side || s.alive() != nil) {
			s.stop()
		}
	}
}

// run plays the stream. While the servers work on one window the next is made.
func (ep *episode) run(ctx context.Context) (*difference, error) {
	sum := sha256.New()
	w := ep.e.window(0)
	ep.gen.next(w)
	for n := 1; ; n++ {
		if err := ep.p.send(w); err != nil {
			return nil, err
		}
		sum.Write(w.buf)
		next := ep.e.window(n)
		ep.gen.next(next)
		d, err := ep.p.receive(ctx)
		if d == nil && err == nil {
			d, err = ep.between(ctx, n)
		}
		if d != nil || err != nil || ep.p.tainted {
			return d, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		w = next
		if ep.p.pairs >= uint64(ep.e.opts.Commands) {
			break
		}
	}
	sum.Sum(ep.sum[:0])
	return ep.final(ctx)
}

// between compares states after a window.
func (ep *episode) between(ctx context.Context, n int) (*difference, error) {
	if ep.p.tainted {
		return nil, nil
	}
	if w := ep.p.sent[len(ep.p.sent)-1]; ep.e.opts.Lockstep && w.len() < 8 {
		return nil, nil
	}
	d, err := ep.p.counts(ep.topo)
	if d == nil && err == nil && n%ep.every == 0 {
		d, err = ep.p.keys(4, n/ep.every)
	}
	if d == nil && err == nil && n%(4*ep.every) == 0 {
		d, err = ep.p.invariants(ctx)
	}
	return d, err
}

// final compares everything at the end.
func (ep *episode) final(ctx context.Context) (*difference, error) {
	d, err := ep.p.keys(1, 0)
	if d == nil && err == nil {
		d, _, err = ep.p.ask(views)
	}
	if d == nil && err == nil {
		d, err = ep.p.invariants(ctx)
	}
	return d, err
}

// ops is the stream up to the difference, with the questions that show it. After a crash it is the whole window: a server
// writes the replies to many commands at once, so one of them may have been executed and not answered.
func (ep *episode) ops(d *difference) []op {
	var out []op
	for i, w := range ep.p.sent[:d.sent] {
		ops := w.ops()
		if i == d.window && w.mode == modeCount && d.fault == faultDiffers && d.command >= 0 && d.command < len(ops) {
			ops = ops[:d.command+1]
		}
		out = append(out, ops...)
	}
	return append(out, d.after...)
}

var faultKinds = map[fault][2]triage.Kind{
	faultDiffers:   {triage.Divergence, triage.Divergence},
	faultCrash:     {triage.OracleCrash, triage.TargetCrash},
	faultHang:      {triage.OracleHang, triage.TargetHang},
	faultInvariant: {triage.OracleCorrupt, triage.Invariant},
}

// candidate is a difference as package triage takes it. The stream of a new cause is shortened on the live nodes
// first: a case of thousands of steps would take minutes to play. Later hits of a cause come with the case of the first. A nil
// candidate: the difference is a fault of the oracle that is known and does not come again.
func (e *Engine) candidate(ctx context.Context, seed uint64, topo *topology, ops []op, d *difference) (*triage.Candidate, error) {
	cause := d.cause()
	if k := e.known[cause]; k != nil {
		return &triage.Candidate{Case: k.c, Kind: k.kind, Note: k.note, Again: true}, nil
	}
	k := &finding{kind: faultKinds[d.fault][d.side], note: d.note()}
	if e.opts.ShrinkBudget > 0 {
		e.opts.Progress(fmt.Sprintf("seed %d: %s: shortening %d commands", seed, k.note, len(ops)))
		s, err := e.shrink(ctx, topo, ops, d)
		if err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, errDiedLater) {
			return nil, err
		}
		if s.last == nil && staleErrno(d) {
			return nil, nil
		}
		ops, topo = s.ops, s.topo
		e.opts.Progress(fmt.Sprintf("seed %d: %d commands are left", seed, len(ops)))
		if s.last != nil {
			k.note = s.last.note()
		}
	}
	e.last, e.lastTopo = ops, topo
	k.c = caseOf(topo, ops, k.note, seed)
	e.known[cause] = k
	return &triage.Candidate{Case: k.c, Kind: k.kind, Note: k.note, Small: true}, nil
}
