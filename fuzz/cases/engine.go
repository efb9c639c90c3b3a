// Package cases is the engine of `slotdiff fuzz cases`. It mutates and splices the steps of recorded cases, and
// continues their histories, because those cases reach states that a generator rarely does. Package caserun runs the mutants.
//
// Many bugs show only the second time that something happens, so a mutant may go on with up to five events, such as a failover or a
// repeated packet, each followed by a snapshot. Longer campaigns also run long histories of failovers, replication and migrations
// (long.go).
//
// Mutants avoid races: a fence follows each packet, and a wait each MEET, failover, import or restart. Those that could crash the
// reference, or whose result a timer decides, are held back.
//
// Invariant: every mutant is a valid case that the target can run, and equal seeds and corpora give equal mutants.
//
// Limit: mutants that announce an invalid address, change the server's directory or would exhaust memory are held back too. Long histories run only
// in a campaign of 45 seconds or more, or half of that as a turn of slotdiff fuzz.
package cases

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// DefaultBatch is how many mutants an episode has.
const DefaultBatch = 96

// One mutant in aloneShare gets fresh servers: it may differ from its case at any step, or continue the case's history. The other mutants
// differ only in their tails (see [seed]), and run in chains of at most chainLength. One seed in keptShare comes from the cases that the
// campaign has kept, once there are any.
const (
	aloneShare  = 3
	chainLength = 32
	keptShare   = 4
)

// Engine implements campaign.Overlapping.
type Engine struct {
	// Histories is how many long histories an episode has besides its mutants. It must be set before the first episode.
	Histories int
	// Support holds the commands and directives that both servers list. If it is nil, no history is drawn from their commands.
	Support *cmdgen.Support

	caserun.Episodes
	run   *caserun.Engine
	env   campaign.Env
	batch int

	seeds     []*seed            // all seeds that the target can run
	alone     []*seed            // seeds that the target can run as written
	withRoles []*seed            // the subset of alone in which nodes or puppets have roles to change
	tails     []*seed            // seeds whose mutants can be chained
	bySetup   map[string][]*seed // tails, indexed by seed.key
	pool      *pool
}

func newEngine(env campaign.Env) *Engine {
	run := caserun.New(env, "cases")
	return &Engine{Episodes: run, run: run, env: env}
}

// New returns an engine for env's corpus. batch is the number of mutants per episode; zero means DefaultBatch.
func New(env campaign.Env, batch int) (*Engine, error) {
	if batch < 0 {
		return nil, fmt.Errorf("fuzz cases: --batch %d: want at least 1", batch)
	}
	e := newEngine(env)
	e.batch, e.bySetup = cmp.Or(batch, DefaultBatch), map[string][]*seed{}
	e.run.Draw = func(ep campaign.Episode) []*caserun.Chain {
		return append(e.longHistories(ep.Seed), holdUnreplicated(e.chains(ep.Seed, ep.Kept), e.run.Reference)...)
	}
	var donors []*scenario.Case
	for _, c := range env.Corpus {
		if !usable(c) {
			continue
		}
		donors = append(donors, c)
		if !e.run.Runs(c) {
			continue
		}
		s, asWritten := newSeed(c), e.run.AsWritten(c)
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
	e.run.Recorded = sync.OnceValue(func() map[string]bool {
		var all []*scenario.Case
		for _, s := range e.seeds {
			all = append(all, s.Case)
		}
		return caserun.RecordedTokens(all)
	})
	return e, nil
}

// Seeds returns how many cases the engine mutates.
func (e *Engine) Seeds() int { return len(e.seeds) }

// Mutants returns the mutants for an episode's random seed. Equal seeds and corpora give equal mutants.
func (e *Engine) Mutants(seed uint64) (out []*scenario.Case) {
	for _, ch := range e.chains(seed, nil) {
		out = append(out, ch.Mutants...)
	}
	return out
}

// triesPerMutant bounds the attempts to make a mutant that is a valid case.
const triesPerMutant = 20

// chains returns the mutants of an episode, the long chains first.
func (e *Engine) chains(episodeSeed uint64, kept []*scenario.Case) (out []*caserun.Chain) {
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
		ch := &caserun.Chain{Setup: first.setup, Flush: !first.writes, Early: !strings.Contains(first.key, caserun.StateOK)}
		same := append(slices.Clip(e.bySetup[first.key]), first)
		for s, failed := first, 0; len(ch.Mutants) < chainLength && left > alone && failed < triesPerMutant; s = same[r.IntN(len(same))] {
			if c := e.mutate(r, s, s.setup, (*mutation).apply); c != nil {
				ch.Mutants, left, failed = append(ch.Mutants, c), left-1, 0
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
			c = e.mutate(r, pick(e.alone, func(s *seed) bool { return e.run.AsWritten(s.Case) }), 0, (*mutation).apply)
		}
		if c != nil {
			out = append(out, &caserun.Chain{Mutants: []*scenario.Case{c}})
			left--
		}
	}
	return out
}

// mutate returns a mutant that the target can run, or nil. If keep is not zero, the first keep steps are unchanged and the rest stay [plain].
func (e *Engine) mutate(r *rand.Rand, s *seed, keep int, change func(*mutation)) *scenario.Case {
	m := mutation{Rand: r, pool: e.pool, c: caserun.Stripped(s.Case), keep: keep}
	if e.env.Server.Lacks.Has(feature.Admin) { // the runner reads the topology from the answers to the commands that it leaves out
		for i, st := range s.StepList()[:keep] {
			m.steps()[i].Expect = st.Expect
		}
	}
	e.run.Omit(m.c)
	change(&m)
	c := m.finish()
	runnable := c != nil && e.run.Runs(c)
	if !runnable || keep == 0 && !e.run.AsWritten(c) {
		return nil
	}
	if keep == 0 { // otherwise the packets are those of the recorded case
		return e.run.WithSnapshot(cmp.Or(caserun.Fenced(c), c))
	}
	return c
}
