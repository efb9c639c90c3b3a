package bus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file probes the servers, and makes the lanes of an engine.

// Open returns an engine with that many lanes, or DefaultLanes for 0. Without an oracle it runs only solo episodes. If the oracle is also
// the target, it only compares, because Redis would not survive a solo episode. Servers start with the first episode, except for one that
// is probed for its commands.
func Open(ctx context.Context, env campaign.Env, lanes int) (*Engine, error) {
	return newEngine(ctx, env, lanes, env.Oracle == nil)
}

// OpenGarbage is [Open] for an engine that runs only solo episodes. The oracle receives only the inputs on which the target has failed.
func OpenGarbage(ctx context.Context, env campaign.Env, lanes int) (*Engine, error) {
	return newEngine(ctx, env, lanes, true)
}

func newEngine(ctx context.Context, env campaign.Env, lanes int, garbage bool) (*Engine, error) {
	e := &Engine{env: env, garbage: garbage, quirks: env.Quirks, omit: env.Omit, parallel: cmp.Or(max(lanes, 0), DefaultLanes)}
	if err := e.open(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("fuzz %s: %w", e.Name(), err), e.Close())
	}
	return e, nil
}

func (e *Engine) referenceKind() refkind.Kind {
	return e.env.ReferenceKind.ForFuzzer(e.env.Oracle != nil)
}

func (e *Engine) open(ctx context.Context) (err error) {
	env := &e.env
	if e.quirks == nil {
		if e.quirks, err = quirks.Load(); err != nil {
			return err
		}
	}
	if env.GateEpisodes > 0 {
		if err := e.openGate(env.GateEpisodes); err != nil {
			return err
		}
	}
	if e.sendsNoPackets() {
		e.notes = []string{"it has sent no packets, because a build lacks Redis's bus"}
		return nil
	}
	for _, d := range []oracle.Driver{env.Oracle, env.Target} {
		if _, limited := d.(oracle.Limited); limited {
			e.parallel = 1
		}
	}
	compares, soloLanes := !e.garbage, 0
	if env.Oracle != env.Target {
		if e.gaps, err = survey(ctx, env.Target, env.Server); err != nil {
			return err
		}
		soloLanes = e.parallel
	} else {
		e.gaps.Dialect = feature.DialectOf(env.Oracle.Identity())
	}
	if compares && e.referenceKind() == refkind.OtherBuild && len(e.gaps.commands) > 0 { // without --new, a gap is only a note
		if err := e.findLost(ctx); err != nil {
			return err
		}
	}
	e.gaps.reference = env.Reference
	e.gaps.tls, e.gaps.dial = transport.In(ctx), transport.DialerIn(ctx)
	e.gaps.factor = slowdown.Factor(ctx)
	if why := e.gaps.incomparable(); compares && why != "" {
		compares, e.notes = false, []string{"nothing is compared, and the target only has to survive: " + why}
	}
	e.notes = append(e.notes, e.gaps.notes(compares)...)
	if compares && e.compared(0).Shared {
		e.notes = append(e.notes, "the reference and the target speak different dialects of the bus, so only what both have is compared")
	}
	if e.hidden, err = state.Hide(slices.Concat(env.Views, e.gaps.views())); err != nil {
		return err
	}
	if compares {
		for range e.parallel {
			ln, err := newLane(env.Oracle, env.Target, &e.gaps, &e.proven, &e.corrupts, e.quirks)
			if err != nil {
				return err
			}
			ln.omit, ln.hidden = env.Omit, e.hidden
			if len(e.hidden) > 0 { // the snapshot of a case cannot leave out a view
				ln.noFacts = outcomes.Unavailable
			} else if env.Baseline.AllowsUnrecorded() {
				ln.noFacts = outcomes.BuiltInBaseline
			}
			e.lanes = append(e.lanes, ln)
		}
	}
	for range soloLanes {
		ln, err := newSolo(env.Target, &e.gaps, &e.underway)
		if err != nil {
			return err
		}
		e.solos = append(e.solos, ln)
	}
	if _, limited := env.Target.(oracle.Limited); limited || soloLanes == 0 {
		return nil
	}
	if triage.CanAsk(env.Oracle, env.Target) {
		if e.references, err = e.reducers.pool(env.Oracle, &e.gaps, referenceLanes); err != nil {
			return err
		}
	}
	return e.reducers.open(env.Target, &e.gaps)
}
