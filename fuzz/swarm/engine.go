// Package swarm is the engine of `slotdiff fuzz swarm`. An episode runs one trace on a cluster of the target, which is checked against
// itself. A reference is needed only to say whether a violation is new.
//
// The packages below it define traces (trace), draw them (draw), run them (drive) and read what they have reached (reach).
// This one lets triage rerun a trace (input.go), describes its violations (finding.go) and shrinks it (shrink.go).
//
// This package is an implementation detail of slotdiff and is not meant for import.
package swarm

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/reach"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

// Options say what an engine runs.
type Options struct {
	// Target is the server under test. Reference may be nil, and every violation then counts.
	Target, Reference *drive.Server
	// Trace, if not nil, is run in every episode, and is not reduced.
	Trace *trace.Trace
}

// runner runs traces on one build. It is a [drive.Pool], except in tests.
type runner interface {
	Run(context.Context, *trace.Trace, drive.Options) (*drive.Result, error)
	Late() []*drive.Result
	Close() error
}

// Engine is a [campaign.Engine]. Its episodes may run concurrently.
type Engine struct {
	// Replay returns the command that runs the trace or the case in a file. It must be set if findings are saved.
	Replay func(path string) string
	// LeftOut has a line for each kind of input that the servers do not allow.
	LeftOut []string
	// Favored has the commands and directives that the change under test names.
	Favored []string
	// Parallel is how many traces of episodes run at once. More episodes wait for their clusters.
	Parallel int
	// Beside is set if other work keeps the processors busy. Wide rounds of reruns then save no time.
	Beside bool

	opts Options
	env  campaign.Env
	menu *draw.Menu
	// reference is nil if there is none.
	target, reference runner
	findsLeaks        bool
	lacks             []campaign.Lack
	register          register.Register
	traits            *traits
	// running and ran count episodes, and pending the violations that triage has yet to finish with.
	running, ran, pending atomic.Int32
}

// One episode in leakCheckEvery of a sanitizer build has a cluster of its own, which is checked for leaks.
const leakCheckEvery = 8

// Replays is how often a saved trace is run before it counts as passing.
const Replays = 24

// Name implements [campaign.Engine].
func (*Engine) Name() string { return "swarm" }

// TrialTime is what a campaign of two builds keeps free at its end: enough for a violation that returns in none of its reruns.
func (*Engine) TrialTime() time.Duration { return 30 * time.Second }

// Period implements [campaign.Rotating].
func (*Engine) Period() uint64 { return draw.Period }

// AllTokens implements [campaign.Total].
func (e *Engine) AllTokens() []string {
	if e.menu == nil {
		return nil
	}
	return e.menu.Tokens()
}

// Lacks implements [campaign.Lacking].
func (e *Engine) Lacks() []campaign.Lack {
	return campaign.AcceptLacks(e.env.Baseline, e.Name(), e.lacks)
}

// Progress returns how many episodes have run their trace, and how many violations are being investigated.
func (e *Engine) Progress() (ran, investigated int) {
	return int(e.ran.Load()), int(e.pending.Load())
}

// Rest stops the clusters that wait for a trace. Later runs get new ones.
func (e *Engine) Rest() {
	for _, build := range []runner{e.target, e.reference} {
		if pool, ok := build.(*drive.Pool); ok {
			pool.Rest()
		}
	}
}

// Close stops the clusters.
func (e *Engine) Close() error {
	if e.reference == nil {
		return e.target.Close()
	}
	return errors.Join(e.target.Close(), e.reference.Close())
}

// Episode implements [campaign.Engine].
func (e *Engine) Episode(ctx context.Context, seed uint64) (stats campaign.Stats, found []triage.Candidate, _ error) {
	e.running.Add(1)
	defer e.running.Add(-1)
	t := e.opts.Trace
	var plan *reach.Plan
	if t == nil {
		t, plan = e.menu.Trace(seed)
		t, stats.Held = e.avoid(t, seed)
	}
	fresh := e.opts.Trace != nil || e.findsLeaks && seed%leakCheckEvery == 0
	res, err := e.run(ctx, e.target, t, drive.Options{Fresh: fresh, Queued: !fresh})
	stats.Commands, stats.Facts, stats.Digest = uint64(res.Replies), res.Facts, sha256.Sum256(t.Text())
	e.ran.Add(1)
	if plan != nil {
		e.learn(&stats, reach.Read(plan, res, e.opts.Target.Catalog))
	}
	for _, seen := range append(e.target.Late(), res) {
		for _, v := range seen.Violations {
			f := e.failureOf(sighting{seen, v})
			e.pending.Add(1)
			f.Done = func() { e.pending.Add(-1) }
			found = append(found, triage.Candidate{Failure: f})
		}
	}
	return stats, found, err
}

// Concurrency returns how many episodes may be under way, including those that wait for a cluster.
func (e *Engine) Concurrency() int { return drive.Queue * e.Parallel }

func (e *Engine) learn(stats *campaign.Stats, reached *reach.Episode) {
	stats.Tokens = e.menu.Learn(reached)
	stats.Measures = map[string]float64{"drawn commands": float64(reached.Commands), "drawn commands with an error": float64(reached.Errors)}
}

// run runs a trace on a build, and adds its violations to the register. The reference's clusters have no node of the target.
func (e *Engine) run(ctx context.Context, build runner, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	ctx = register.Begin(ctx, e.inputOf(t))
	res, err := build.Run(ctx, t, o)
	for _, v := range res.Violations {
		switch {
		case v.Waited && o.Patience != 0: // it proves nothing
		case v.OfReference || build == e.reference:
			e.register.Reference.Add(ctx, v.Signature(), v.Detail)
		default:
			e.register.Target.Add(ctx, v.Signature(), v.Detail)
		}
	}
	return res, err
}

// inputOf describes a trace for the register.
func (e *Engine) inputOf(t *trace.Trace) register.Input {
	return register.Input{
		Name: nameOf(t), File: func() (string, []byte) { return TraceFile, t.Text() },
		Claimed: func() bool { return e.running.Load() > 0 || e.pending.Load() > 0 },
		Repeat: func(ctx context.Context, d oracle.Driver) {
			build := e.reference
			if d == e.opts.Target.Driver {
				build = e.target
			}
			_, _ = e.run(ctx, build, t, drive.Options{Fresh: true}) // the register has its failures
		},
	}
}

func nameOf(t *trace.Trace) string { return fmt.Sprintf("trace %.8x", sha256.Sum256(t.Text())) }
