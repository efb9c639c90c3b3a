// Package cases has the engines that multiply the recorded cases, which reach states that a generator rarely does. `slotdiff fuzz cases`
// mutates and splices their steps, and continues their histories. `slotdiff fuzz sweep` runs them under other settings. Package runner
// compares the answers.
//
// Invariant: a variant is compared with the live reference, never with the recording of the case that it came from.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package cases

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// DefaultBatch is how many mutants an episode has.
const DefaultBatch = 96

// One mutant in aloneShare gets fresh servers: it differs from its case anywhere, or continues its history. The others differ only in their
// tails, and run in chains of at most chainLength. One seed in keptShare is a case that the campaign has kept, once there are any.
const (
	aloneShare  = 3
	chainLength = 32
	keptShare   = 4
)

// Engine implements campaign.Overlapping.
type Engine struct {
	// Histories is how many long histories an episode has besides its mutants. It must be set before the first episode.
	Histories int
	// Support has what both servers list. Without it, no history is drawn from their commands.
	Support *cmdgen.Support

	name   string
	draw   func(campaign.Episode) []*chain
	env    campaign.Env
	probed *runner.Probed // nil if the target lacks nothing
	batch  int

	seeds     []*seed            // all that the target can run
	alone     []*seed            // those that it can run as they are written
	withRoles []*seed            // those of them in which nodes or puppets have roles to change
	tails     []*seed            // those that can be chained
	bySetup   map[string][]*seed // the same, by key
	pool      *pool
	// recorded returns the tokens that the seeds reach.
	recorded func() map[string]bool

	settings []setting    // those of the sweep with which both sides start
	pair     *triage.Pair // judges its sheets

	admission *suite.Admission
	slots     chan struct{} // bounds the chains that run at once
	proven    runner.Proven
	reference bugs.Detectors // of the oracle

	commands, packets atomic.Int64 // compared in the episodes that have not ended
}

func newEngine(env campaign.Env, name string) *Engine {
	e := &Engine{
		name: name, env: env, probed: env.Probed(),
		admission: suite.NewAdmission(suite.Drivers{Oracle: env.Oracle, Target: env.Target}),
		slots:     make(chan struct{}, cmp.Or(env.Parallel, suite.DefaultParallel(env.Oracle))),
	}
	if env.Oracle != nil {
		e.reference = bugs.Detect(env.Oracle.Identity())
		if env.SendsKnownBugs() {
			e.reference = e.reference.Naming()
		}
	}
	return e
}

// New returns an engine for env's corpus. batch is the number of mutants per episode; zero means DefaultBatch.
func New(env campaign.Env, batch int) (*Engine, error) {
	if batch < 0 {
		return nil, fmt.Errorf("fuzz cases: --batch %d: want at least 1", batch)
	}
	e := newEngine(env, "cases")
	e.batch, e.bySetup = cmp.Or(batch, DefaultBatch), map[string][]*seed{}
	e.draw = func(ep campaign.Episode) []*chain {
		return append(e.longHistories(ep.Seed), e.chains(ep.Seed, ep.Kept)...)
	}
	var donors []*scenario.Case
	for _, c := range env.Corpus {
		if !usable(c) {
			continue
		}
		donors = append(donors, c)
		if !e.runs(c) {
			continue
		}
		s, asWritten := newSeed(c), e.asWritten(c)
		if asWritten {
			e.alone = append(e.alone, s)
			if s.hasRoles {
				e.withRoles = append(e.withRoles, s)
			}
		} else if !strings.Contains(s.key, "cluster_state:ok") {
			continue // the case may not care which slots are served, but a command that is added to it does
		}
		if s.key != "" {
			e.tails, e.bySetup[s.key] = append(e.tails, s), append(e.bySetup[s.key], s)
		}
		if asWritten || s.key != "" {
			e.seeds = append(e.seeds, s)
		}
	}
	switch {
	case len(donors) == 0:
		return nil, errors.New("fuzz cases: the corpus has no case that can run on live nodes")
	case len(e.seeds) == 0:
		why := fmt.Sprintf("the target can run none of the cases, because it lacks %s; see slotdiff doctor",
			env.Server.Lacks.Title())
		return nil, fmt.Errorf("fuzz cases: %w", campaign.UnsuitedError(why))
	}
	e.pool = newPool(donors, env.Server.Lacks)
	e.recorded = sync.OnceValue(func() map[string]bool { return recordedTokens(e.seeds) })
	return e, nil
}

// runs reports whether the target has every feature that a case needs.
func (e *Engine) runs(c *scenario.Case) bool {
	return e.probed == nil || runner.DemandOf(c).Blocking(e.env.Server, e.probed.Hook != "", e.env.Target) == 0
}

// asWritten reports whether the target is set up by the steps of a case, so that these can be mutated too. One that starts with every slot
// and cannot give any away never is.
func (e *Engine) asWritten(c *scenario.Case) bool {
	if e.probed == nil {
		return true
	}
	s := e.env.Server
	return !(s.StartsFull && s.Lacks.Has(feature.Admin)) && runner.DemandOf(c).AsWritten(s, e.probed.Hook != "", e.env.Target)
}

// Seeds returns how many cases the engine mutates.
func (e *Engine) Seeds() int { return len(e.seeds) }

// Name implements campaign.Engine.
func (e *Engine) Name() string { return e.name }

// Mutants returns the cases of a seed. Equal seeds and corpora give equal mutants.
func (e *Engine) Mutants(seed uint64) (out []*scenario.Case) {
	for _, ch := range e.chains(seed, nil) {
		out = append(out, ch.mutants...)
	}
	return out
}

// triesPerMutant bounds the attempts to make a mutant that is a valid case.
const triesPerMutant = 20

// chains returns the mutants of an episode, the long chains first.
func (e *Engine) chains(episodeSeed uint64, kept []*scenario.Case) (out []*chain) {
	r := rand.New(rand.NewPCG(episodeSeed, 0x6d7574617465))
	pick := func(from []*seed, fits func(*seed) bool) *seed {
		if len(kept) > 0 && r.IntN(keptShare) == 0 {
			if s := newSeed(kept[r.IntN(len(kept))]); fits(s) {
				return s
			}
		}
		return from[r.IntN(len(from))]
	}
	alone := (e.batch + aloneShare - 1) / aloneShare
	switch {
	case len(e.tails) == 0:
		alone = e.batch
	case len(e.alone) == 0:
		alone = 0
	}
	left, tries := e.batch, triesPerMutant*e.batch
	for left > alone && tries > 0 {
		first := pick(e.tails, func(s *seed) bool { return s.key != "" })
		ch := &chain{setup: first.setup, flush: !first.writes, early: !strings.Contains(first.key, stateOK)}
		same := append(slices.Clip(e.bySetup[first.key]), first)
		for s, failed := first, 0; len(ch.mutants) < chainLength && left > alone && failed < triesPerMutant; s = same[r.IntN(len(same))] {
			if c := e.mutate(r, s, s.setup, (*mutation).apply); c != nil {
				ch.mutants, left, failed = append(ch.mutants, c), left-1, 0
			} else {
				tries, failed = tries-1, failed+1
			}
		}
		out = append(out, ch)
	}
	for ; left > 0 && tries > 0; tries-- {
		var c *scenario.Case
		if len(e.withRoles) > 0 && r.IntN(3) > 0 {
			c = e.mutate(r, e.withRoles[r.IntN(len(e.withRoles))], 0, (*mutation).continueHistory)
		} else {
			c = e.mutate(r, pick(e.alone, func(s *seed) bool { return e.asWritten(s.Case) }), 0, (*mutation).apply)
		}
		if c != nil {
			out = append(out, &chain{mutants: []*scenario.Case{c}})
			left--
		}
	}
	return out
}

// mutate returns a mutant that the target can run, or nil. If keep is not zero, so many steps stay as they are and the rest stay plain.
func (e *Engine) mutate(r *rand.Rand, s *seed, keep int, change func(*mutation)) *scenario.Case {
	m := mutation{Rand: r, pool: e.pool, c: stripped(s.Case), keep: keep}
	if e.env.Server.Lacks.Has(feature.Admin) { // the runner reads the topology from the answers to the commands that it leaves out
		for i, st := range s.StepList()[:keep] {
			m.steps()[i].Expect = st.Expect
		}
	}
	e.omit(m.c)
	change(&m)
	c := m.finish()
	if c == nil || !e.runs(c) || keep == 0 && !e.asWritten(c) {
		return nil
	}
	if keep == 0 { // otherwise the packets are those of the recorded case
		return e.withSnapshot(cmp.Or(fenced(c), c))
	}
	return c
}

// omit adds to a case's header what is left out of every packet of this target.
func (e *Engine) omit(c *scenario.Case) {
	if own, err := bus.ParseOmit(c.Header.Omit); err == nil { // otherwise the case fails validation
		c.Header.Omit = own.Join(e.env.Omit).String()
	}
}
