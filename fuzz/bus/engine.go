package bus

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// DefaultLanes is the number of node pairs. While some wait for a cron tick, the others keep the processors busy.
const DefaultLanes = 8

// solosPerEpisode is the number of solo episodes that accompany subEpisodes compared episodes. There are manySolos if nothing is compared,
// or once a solo episode has broken the target.
const (
	solosPerEpisode = 2
	manySolos       = subEpisodes / 2
)

// Engine implements [campaign.Engine] for fuzz bus and fuzz garbage.
type Engine struct {
	// GeneratedOnly leaves out the matrix, the sweep and the known bugs of Redis, to measure what generation finds. It must be set before the
	// first episode.
	GeneratedOnly bool

	env    campaign.Env
	lanes  []*lane
	solos  []*solo
	proven execute.Proofs
	quirks *quirks.List
	gaps   gaps
	hidden state.Hidden
	notes  []string
	lost   []campaign.Lack
	seen   repeats
	// gate is nil in a campaign of its own.
	gate *gate
	// garbage is set if only solo episodes run.
	garbage bool
	// parallel is how many servers of the target may run at once for one purpose.
	parallel int
	// reducers reduce the failures of the target, and steer learns from them.
	reducers reducers
	// references is the pool of oracle lanes that replay the steps on which the target has failed. It is nil if the oracle cannot be asked.
	references chan *solo
	// locating is held while the trigger of an inherited failure is looked for.
	locating sync.Mutex
	steer    steering
	// restarted is shared by the cases that run on the target alone.
	restarted runner.Proven
	// hasBegun is set by the first episode, which sends the fixed inputs: the matrix, the sweep and the known bugs of Redis.
	hasBegun bool
	// startsCompared is set once the first starts of the target have been compared.
	startsCompared bool
	// underway counts the packets of the running campaign episodes.
	underway atomic.Uint64
	corrupts atomic.Bool // see [lane]

	mu sync.Mutex
	// omit is left out of packet comparisons. It comes from the baselines and from persistent differences that were reported.
	omit bus.Omit
}

var (
	_ campaign.Engine      = (*Engine)(nil)
	_ campaign.Overlapping = (*Engine)(nil)
	_ campaign.Total       = (*Engine)(nil)
	_ campaign.Underway    = (*Engine)(nil)
)

// Notes say what the engine leaves out because the target lacks it.
func (e *Engine) Notes() []string { return e.notes }

// Close ends all servers of the engine.
func (e *Engine) Close() error {
	for _, ln := range e.lanes {
		ln.close()
	}
	for _, ln := range slices.Concat(e.solos, e.reducers.all) {
		ln.close()
	}
	return nil
}

// Name is "bus", or "garbage" if nothing is to be compared.
func (e *Engine) Name() string {
	if e.garbage {
		return "garbage"
	}
	return "bus"
}

// subEpisodes is the number of episodes per campaign seed. It does not depend on the lanes, so the seed alone determines what is sent.
const subEpisodes = 4 * DefaultLanes

// Episode runs the episodes of a seed, and waits for their reductions.
func (e *Engine) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Collect(ctx, e, seed, nil)
}

// Begin runs the episodes of a seed, one per lane at a time. wait waits for the reductions of the target's failures.
func (e *Engine) Begin(ctx context.Context, ep campaign.Episode) (wait func() (campaign.Stats, error)) {
	b := &batch{Episode: ep}
	if e.gate != nil {
		return e.beginInGate(ctx, b)
	}
	sendsFixed := !e.hasBegun && !e.GeneratedOnly
	e.hasBegun = true
	var matrix, alone []result
	starts := e.compareStarts(ctx, b)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer ownbug.Recover()
		alone = e.sendUnsafe(ctx, b, sendsFixed)
	})
	if e.parallel == 1 {
		wg.Wait()
	}
	if sendsFixed {
		matrix = e.sendSafeMatrix(ctx, b)
	}
	results, first := e.compare(ctx, b)
	b.compared.Store(true)
	wg.Wait()
	st, err := sum(ctx, slices.Concat(matrix, alone, results, starts))
	if first != nil {
		omit := e.omitted()
		st.Case = func() *scenario.Case {
			c := caseOf(first, nil, e.hidden, &e.gaps)
			c.Header.Omit = omit.String()
			return c
		}
	}
	return func() (campaign.Stats, error) {
		b.pending.Wait()
		e.underway.Add(-st.Packets)
		return st, err
	}
}

// forEach calls do for every index below n, each time with a free lane, until ctx ends.
func forEach[L any](ctx context.Context, lanes []L, n int, do func(ln L, i int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for _, ln := range lanes {
		wg.Go(func() {
			defer ownbug.Recover()
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				do(ln, i)
			}
		})
	}
	wg.Wait()
}

// compared returns the options of the episodes that run on both sides.
func (e *Engine) compared(seed uint64) busgen.Options {
	o := busgen.Options{Detour: e.detour(seed), Quirks: e.generating(), Gaps: e.gaps.forEpisodes(), Dialect: e.gaps.Dialect}
	o.Reference = e.env.Oracle.Identity()
	if o.Shared = feature.ReferenceDialect(e.env.Oracle.Identity(), e.env.Target.Identity(), o.Dialect) != o.Dialect; o.Shared {
		o.Dialect = bus.Redis
	}
	return o
}

// firstStarts is the number of fresh starts of the target on which a campaign compares the handshake before anything else.
const firstStarts = 6

// compareStarts looks, once, for a fault that appears on only some starts of the server. Most later starts are for solo episodes, which
// compare nothing.
func (e *Engine) compareStarts(ctx context.Context, b *batch) (results []result) {
	if _, limited := e.env.Target.(oracle.Limited); limited || len(e.lanes) == 0 || e.startsCompared {
		return nil
	}
	e.startsCompared = true
	ep := e.compared(b.Seed).Episode(b.Seed)
	defer ep.Free()
	if ep.Fault != nil {
		return nil // the compared episodes will report it
	}
	ln := e.lanes[0]
	ln.skipsWarmUp = true
	defer func() {
		ln.skipsWarmUp = false
		ln.sides[1].stop()
	}()
	for len(results) < firstStarts && ctx.Err() == nil {
		ln.sides[1].stop()
		r := e.compareOn(ctx, ln, ep.With(nil, ep.Met))
		r = result{Restarts: r.Restarts, candidate: r.candidate, failure: r.failure, err: r.err}
		found := r.candidate != nil || r.failure != nil || r.err != nil
		e.submit(ctx, b, &r, func() {})
		if results = append(results, r); found {
			break
		}
	}
	return results
}

// compare runs the episodes of a seed on both sides. It keeps the first, which may join the corpus, and frees the others.
func (e *Engine) compare(ctx context.Context, b *batch) (results []result, first *busgen.Episode) {
	results = make([]result, subEpisodes)
	forEach(ctx, e.lanes, subEpisodes, func(ln *lane, i int) {
		triage.AwaitVerdicts(ctx)
		ep := e.compared(b.Seed).Episode(campaign.EpisodeSeed(b.Seed, uint64(i)))
		done := ep.Free
		if i == 0 && ep.Fault == nil {
			first, done = ep, func() {}
		}
		results[i] = e.runCompared(ctx, b, ln, ep, done)
	})
	if _, limited := e.env.Target.(oracle.Limited); limited && len(e.lanes) > 0 {
		e.lanes[0].sides[1].stop() // the solo episodes and triage need the server
	} else if len(e.lanes) > 0 {
		e.lanes[0].renew()
	}
	return results, first
}

// runCompared runs an episode on a lane, and submits what it finds. done is as in [Engine.submit].
func (e *Engine) runCompared(ctx context.Context, b *batch, ln *lane, ep *busgen.Episode, done func()) (r result) {
	if ep.Fault != nil {
		r = e.followFault(ctx, ep)
	} else {
		r = e.compareOn(ctx, ln, ep)
		e.underway.Add(r.Packets)
	}
	e.submit(ctx, b, &r, done)
	return r
}

// sendUnsafe sends the target what is unsafe for the oracle: the fixed inputs if it is asked to, and the solo episodes of a seed.
// Every second solo episode mutates bytes instead of fields. Once a solo episode has broken the target, they go on until the comparisons
// are done.
func (e *Engine) sendUnsafe(ctx context.Context, b *batch, sendsFixed bool) (results []result) {
	if len(e.solos) == 0 {
		return nil
	}
	if sendsFixed {
		swept, failures := e.sweep(ctx)
		known, failed := e.tryKnownBugs(ctx, b)
		results = slices.Concat(known, []result{swept, e.reportSweep(ctx, b, failures)}, e.sendUnsafeMatrix(ctx, b, failed))
		if slices.ContainsFunc(results, func(r result) bool { return r.candidate != nil }) {
			return results // these candidates are confirmed before the solo episodes take the processors
		}
	}
	first, n := 0, solosPerEpisode
	for {
		if len(e.lanes) == 0 || len(e.steer.detour().Hazards) > 0 {
			n = manySolos
		}
		results = append(results, e.runSolos(ctx, b, first, n)...)
		first += n
		nothingToOverlap := e.parallel == 1 || b.compared.Load()
		oneRoundOnly := len(e.lanes) == 0 || len(e.steer.detour().Hazards) == 0
		if oneRoundOnly || nothingToOverlap || ctx.Err() != nil {
			return results
		}
	}
}

// runSolos runs n solo episodes of a seed, from the one with the index first.
func (e *Engine) runSolos(ctx context.Context, b *batch, first, n int) []result {
	results := make([]result, n)
	forEach(ctx, e.solos[:min(len(e.solos), n)], n, func(ln *solo, i int) {
		triage.AwaitVerdicts(ctx)
		seed := campaign.EpisodeSeed(b.Seed, uint64(subEpisodes+first+i))
		o := busgen.Options{
			Solo: true, Bytewise: (first+i)%2 == 1, Detour: e.detour(seed), Untainted: seed%3 == 0,
			Quirks: e.generating(), Gaps: e.gaps.forEpisodes(), Dialect: e.gaps.Dialect,
		}
		ep := o.Episode(seed)
		e.explainFault(ep)
		results[i] = ln.episode(ctx, ep, o.Detour.Tainting)
		e.submit(ctx, b, &results[i], ep.Free)
	})
	return results
}

// sum adds up the results of the episodes of a seed.
func sum(ctx context.Context, results []result) (campaign.Stats, error) {
	st := campaign.Stats{Held: map[string]uint64{}}
	tokens := map[string]bool{}
	var failure error
	h := sha256.New()
	for i := range results {
		r := &results[i]
		st.Add(&r.Stats)
		if r.err == nil {
			maps.Copy(tokens, r.tokens)
		} else { // the episode did not get to the checks at its end
			st.Stopped += r.Packets
		}
		if r.Digest != [sha256.Size]byte{} { // the known bugs are tried again after a resume
			h.Write(r.Digest[:])
		}
		if ctx.Err() == nil {
			failure = cmp.Or(failure, r.err) // the other errors are mostly the same
		}
	}
	st.Tokens = slices.Sorted(maps.Keys(tokens))
	h.Sum(st.Digest[:0])
	return st, cmp.Or(failure, ctx.Err())
}

// result is the result of one compared episode, solo episode or known bug. The zero value stands for one that did not run.
type result struct {
	campaign.Stats
	tokens map[string]bool
	// candidate is ready to be reported. failure is a failure of the target that has yet to be reduced.
	candidate *triage.Candidate
	failure   *outcome
	// strays are other crashes of the target that occurred while the candidate was reduced.
	strays []*outcome
	err    error
	// lastOp is the last op that a compared episode has begun, and failed is set if anything has gone wrong in it.
	lastOp int
	failed bool
}

// compareOn runs an episode on a lane. A difference is shrunk there, if it reproduces, and reported in any case. A crash or hang of the target is
// left to the reducers, which need no oracle.
func (e *Engine) compareOn(ctx context.Context, ln *lane, ep *busgen.Episode) (r result) {
	r = result{Digest: ep.Digest(), Held: ep.Held, tokens: ep.Tokens}
	started := ln.started
	ln.omit, ln.masked, ln.dropped, ln.facts = e.omitted(), 0, 0, nil
	f, err := ln.run(ctx, ep, false)
	r.Packets, r.Windows, r.Masked, r.LinkClosed = ln.sent, ln.waited, ln.masked, ln.dropped
	r.lastOp, r.failed = ln.lastOp, f != nil || err != nil
	r.Facts.Merge(ln.facts)
	if ln.cut != "" {
		r.Cut = 1
	}
	if err != nil {
		r.err = fmt.Errorf("seed %d: %w", ep.Seed, err)
		return r
	}
	if f != nil {
		defer triage.Examining(ctx)()
		report := func(shrink bool) (c *triage.Candidate) {
			c, r.strays = e.comparedCandidate(ctx, ln, ep, f, shrink)
			return c
		}
		out := f.outcome(ep)
		onBoth := f.onBoth() && e.env.Oracle != e.env.Target
		switch {
		case e.needsReducer(out, onBoth):
			out.compared, out.onBoth = report(false), onBoth
			r.failure = out
		case onBoth:
			r.candidate = report(false)
			r.candidate.Asked, r.candidate.Key = &triage.Answer{OnBoth: true}, f.inheritedKey()
		case f.bothHang && e.referenceKind() == refkind.OtherBuild: // the input or the machine may be to blame
			r.candidate = report(false)
			r.candidate.Kind, r.candidate.Asked, r.candidate.Key = causekey.TargetHang, triage.HangOfBoth(e.gate != nil), "hang of both sides"
		case f.kind.OfOracle() && e.referenceKind() == refkind.OtherBuild:
			r.candidate = report(false)
		default:
			r.candidate = e.seen.candidate(f.signature(), report)
		}
	}
	r.Restarts = uint64(ln.started - started)
	return r
}

// needsReducer reports whether the reducers take a failure of a compared episode.
func (e *Engine) needsReducer(out *outcome, onBoth bool) bool {
	if !out.fatal() || e.reducers.all == nil {
		return false
	}
	if onBoth {
		return e.references != nil
	}
	return !e.steer.needsLane(out)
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
			all = append(all, "packet:"+busgen.TypeToken(t)+":"+action.String())
		}
	}
	return all
}

// unreachable are the rules that no byte stream triggers, at least not without a DEBUG command.
var unreachable = map[bus.Rule]bool{bus.RuleFrameLength: true, bus.RuleDebugDrop: true}
