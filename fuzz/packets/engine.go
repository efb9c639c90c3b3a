package packets

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// DefaultLanes is the number of node pairs. While some wait for a cron tick, the others keep the processors busy.
const DefaultLanes = 8

// huntsPerEpisode is the number of hunts that accompany subEpisodes compared episodes.
const huntsPerEpisode = 2

// Engine implements [campaign.Engine] for fuzz bus and fuzz garbage.
type Engine struct {
	env    campaign.Env
	lanes  []*lane
	solos  []*solo
	proven proven
	quirks *quirks.List
	gaps   gaps
	hidden hidden
	notes  []string
	seen   repeats
	// parallel is how many servers of the target may run at once for one purpose.
	parallel int
	// avoid is nil until the known bugs of Redis have been tried; see [Engine.tryKnownBugs].
	avoid map[string]bool
	// underway counts the packets of the running campaign episode.
	underway atomic.Uint64

	mu sync.Mutex
	// omit is left out of packet comparisons. It comes from the baselines and from persistent differences that were reported.
	omit bus.Omit
}

var (
	_ campaign.Engine   = (*Engine)(nil)
	_ campaign.Total    = (*Engine)(nil)
	_ campaign.Underway = (*Engine)(nil)
)

// New is [Open] without a context.
func New(env campaign.Env, lanes int) (*Engine, error) { return Open(context.Background(), env, lanes) }

// Open returns an engine with that many lanes, or DefaultLanes for 0. Without an oracle it only hunts. If the oracle is also the target, it
// only compares, because Redis would not survive a hunt. Servers start with the first episode, except for one that is probed for its
// commands.
func Open(ctx context.Context, env campaign.Env, lanes int) (*Engine, error) {
	e := &Engine{env: env, quirks: env.Quirks, omit: env.Omit, parallel: cmp.Or(max(lanes, 0), DefaultLanes)}
	if err := e.open(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("fuzz %s: %w", e.Name(), err), e.Close())
	}
	return e, nil
}

func (e *Engine) open(ctx context.Context) (err error) {
	env := &e.env
	if e.quirks == nil {
		if e.quirks, err = quirks.Load(); err != nil {
			return err
		}
	}
	for _, d := range []oracle.Driver{env.Oracle, env.Target} {
		if _, limited := d.(oracle.Limited); limited {
			e.parallel = 1
		}
	}
	compares, hunters := env.Oracle != nil, 0
	if env.Oracle != env.Target {
		if e.gaps, err = survey(ctx, env.Target, env.Server); err != nil {
			return err
		}
		hunters = e.parallel
	} else {
		e.gaps.Dialect = feature.DialectOf(env.Oracle.Identity())
	}
	e.gaps.tls = transport.In(ctx)
	if why := e.gaps.incomparable(); compares && why != "" {
		compares, e.notes = false, []string{"nothing is compared, and the target only has to survive: " + why}
	}
	e.notes = append(e.notes, e.gaps.notes(compares)...)
	if compares && e.compared().shared {
		e.notes = append(e.notes, "the oracle and the target speak different dialects of the bus, so only what both have is compared")
	}
	if e.hidden, err = hide(slices.Concat(env.Views, e.gaps.views())); err != nil {
		return err
	}
	if compares {
		hunters = min(hunters, huntsPerEpisode)
		for range e.parallel {
			ln, err := newLane(env.Oracle, env.Target, &e.gaps, &e.proven, e.quirks)
			if err != nil {
				return err
			}
			ln.omit, ln.hidden = env.Omit, e.hidden
			e.lanes = append(e.lanes, ln)
		}
	}
	for range hunters {
		ln, err := newSolo(env.Target, &e.gaps, &e.underway)
		if err != nil {
			return err
		}
		e.solos = append(e.solos, ln)
	}
	return nil
}

// Notes say what the engine leaves out because the target lacks it.
func (e *Engine) Notes() []string { return e.notes }

// Close ends all servers of the engine.
func (e *Engine) Close() error {
	for _, ln := range e.lanes {
		ln.close()
	}
	for _, ln := range e.solos {
		ln.close()
	}
	return nil
}

// Name is "bus", or "garbage" without an oracle.
func (e *Engine) Name() string {
	if e.env.Oracle == nil {
		return "garbage"
	}
	return "bus"
}

// subEpisodes is the number of episodes per campaign seed. It does not depend on the lanes, so the seed alone determines what is sent.
const subEpisodes = 4 * DefaultLanes

// Episode runs the episodes of a seed, one per lane at a time.
func (e *Engine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	defer e.underway.Store(0)
	var hunted []result
	var wg sync.WaitGroup
	wg.Go(func() { hunted = e.hunt(ctx, seed) })
	if e.parallel == 1 {
		wg.Wait()
	}
	results, first := e.compare(ctx, seed)
	wg.Wait()
	st, candidates, err := sum(ctx, append(hunted, results...))
	if first != nil {
		omit := e.omitted()
		st.Case = func() *scenario.Case {
			c := caseOf(first, nil, e.hidden, &e.gaps)
			c.Header.Omit = omit.String()
			return c
		}
	}
	return st, candidates, err
}

// forEach calls do for every index below n, each time with a free lane, until ctx ends.
func forEach[L any](ctx context.Context, lanes []L, n int, do func(ln L, i int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for _, ln := range lanes {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				do(ln, i)
			}
		})
	}
	wg.Wait()
}

// compared returns the options of the episodes that run on both sides.
func (e *Engine) compared() options {
	o := options{quirks: e.quirks, gaps: &e.gaps, dialect: e.gaps.Dialect}
	if o.shared = feature.ReferenceDialect(e.env.Oracle.Identity(), e.env.Target.Identity(), o.dialect) != o.dialect; o.shared {
		o.dialect = bus.Redis
	}
	return o
}

// compare runs the episodes of a seed on both sides. It keeps the first, which may join the corpus, and frees the others.
func (e *Engine) compare(ctx context.Context, seed uint64) (results []result, first *Episode) {
	results = make([]result, subEpisodes)
	forEach(ctx, e.lanes, subEpisodes, func(ln *lane, i int) {
		ep := e.compared().episode(campaign.EpisodeSeed(seed, uint64(i)))
		results[i] = e.compareOn(ctx, ln, ep)
		e.underway.Add(results[i].Packets)
		if i == 0 {
			first = ep
		} else {
			ep.mem.free()
		}
	})
	if _, limited := e.env.Target.(oracle.Limited); limited && len(e.lanes) > 0 {
		e.lanes[0].sides[1].stop() // the hunts and triage need the server
	}
	return results, first
}

// hunt sends the target what is unsafe for the oracle: the sweep and the known bugs of Redis once, and the hunts of a seed. Every second
// hunt mutates bytes instead of fields.
func (e *Engine) hunt(ctx context.Context, seed uint64) (results []result) {
	if len(e.solos) == 0 {
		return nil
	}
	if e.avoid == nil {
		swept, failures := e.sweep(ctx)
		results, e.avoid = e.tryKnownBugs(ctx)
		results = append(append(results, swept), e.reportSweep(ctx, failures)...)
		if slices.ContainsFunc(results, func(r result) bool { return r.candidate != nil }) {
			return results // they are reported without waiting for the reductions of hunts
		}
	}
	hunts := make([]result, huntsPerEpisode)
	if len(e.lanes) == 0 {
		hunts = make([]result, subEpisodes/2)
	}
	forEach(ctx, e.solos, len(hunts), func(ln *solo, i int) {
		o := options{hunt: true, bytewise: i%2 == 1, avoid: e.avoid, quirks: e.quirks, gaps: &e.gaps, dialect: e.gaps.Dialect}
		ep := o.episode(campaign.EpisodeSeed(seed, uint64(subEpisodes+i)))
		defer ep.mem.free()
		hunts[i] = ln.episode(ctx, ep, &e.seen, e.quirks)
	})
	return append(results, hunts...)
}

// sum adds up the results of the episodes of a seed.
func sum(ctx context.Context, results []result) (campaign.Stats, []triage.Candidate, error) {
	st := campaign.Stats{Held: map[string]uint64{}}
	tokens := map[string]bool{}
	var candidates []triage.Candidate
	var failure error
	h := sha256.New()
	for i := range results {
		r := &results[i]
		st.Add(&r.Stats)
		if r.err == nil { // otherwise the episode was not sent completely
			maps.Copy(tokens, r.tokens)
		}
		if r.Digest != [sha256.Size]byte{} { // the known bugs are tried again after a resume
			h.Write(r.Digest[:])
		}
		if r.candidate != nil {
			candidates = append(candidates, *r.candidate)
		}
		if ctx.Err() == nil {
			failure = cmp.Or(failure, r.err) // the others are mostly the same
		}
	}
	st.Tokens = slices.Sorted(maps.Keys(tokens))
	h.Sum(st.Digest[:0])
	return st, candidates, cmp.Or(failure, ctx.Err())
}

// result is what came of one episode, hunt or known bug. The zero value stands for one that did not run.
type result struct {
	campaign.Stats
	tokens    map[string]bool
	candidate *triage.Candidate
	err       error
}

// compareOn runs an episode on a lane. A failure is shrunk there, if it comes again, and reported in any case.
func (e *Engine) compareOn(ctx context.Context, ln *lane, ep *Episode) (r result) {
	r = result{Stats: campaign.Stats{Digest: ep.Digest(), Held: ep.Held}, tokens: ep.Tokens}
	started := ln.started
	ln.omit, ln.masked = e.omitted(), 0
	f, err := ln.run(ctx, ep, false)
	r.Packets, r.Windows, r.Masked = ln.sent, ln.waited, ln.masked
	if ln.cut != "" {
		r.Cut = 1
	}
	if err != nil {
		r.err = fmt.Errorf("seed %d: %w", ep.Seed, err)
		return r
	}
	if f != nil {
		r.candidate = e.seen.candidate(f.signature(), func(shrink bool) *triage.Candidate {
			small, last := ep.upTo(f), f
			if shrink {
				small, last = ln.shrink(ctx, small, f)
			}
			c := caseOf(small, last, ln.hidden, ln.gaps)
			c.Header.Omit = ln.omit.String()
			if last != f { // it has come again
				e.leaveOut(last.persistent)
			}
			return &triage.Candidate{
				Case: c, Kind: last.kind, Note: last.text + " (" + last.signature() + ")", Log: f.log, Report: f.report,
				Transcript: fmt.Sprintf("seed %d, op %d: %s\n", ep.Seed, f.op, f.text),
			}
		})
	}
	r.Restarts = uint64(ln.started - started)
	return r
}

func (e *Engine) omitted() bus.Omit {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.omit
}

// leaveOut stops comparing a persistent difference once it is reported. It would otherwise end every episode at its first packet.
func (e *Engine) leaveOut(o bus.Omit) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.omit = e.omit.Join(o)
}

// Underway returns how many packets the running episode has sent.
func (e *Engine) Underway() (commands, packets uint64) { return 0, e.underway.Load() }

// AllTokens lists the rules and packet types that an episode can reach. Tokens from the model's log are not known in advance.
func (e *Engine) AllTokens() []string {
	var all []string
	for _, r := range e.gaps.Dialect.Rules() {
		if !unreachable[r] {
			all = append(all, "rule:"+r.String())
		}
	}
	for t := range bus.Type(bus.TypeCount + 1) {
		for _, action := range []bus.Action{bus.Accept, bus.Ignore} {
			all = append(all, "packet:"+typeToken(t)+":"+action.String())
		}
	}
	return all
}

// unreachable are the rules that no byte stream triggers, at least not without a DEBUG command.
var unreachable = map[bus.Rule]bool{bus.RuleFrameLength: true, bus.RuleDebugDrop: true}
