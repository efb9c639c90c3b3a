package swarm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// derived is what [Open] derives from its options and from the probes.
type derived struct {
	// Target is the server under test. Reference may be nil, and every violation then counts.
	Target, Reference *drive.Server
	// Trace, if not nil, is run in every episode, and is not reduced.
	Trace *trace.Trace
	// Seeded makes each trace follow from its seed alone, and AllowedFields are new fields that may differ.
	Seeded        bool
	AllowedFields []string
}

// runner runs traces on one build. It is a [drive.Pool], except in tests.
type runner interface {
	Run(context.Context, *trace.Trace, drive.Options) (*drive.Result, error)
	Late() []*drive.Result
	Close() error
}

// Engine is a [campaign.Engine]. Its episodes may run concurrently.
type Engine struct {
	// Replay returns the command that runs the trace or the case in a file. [Engine.Adjust] sets it.
	Replay func(path string) string
	// LeftOut has a line for each kind of input that the servers do not allow.
	LeftOut []string
	// WhyReal is nil unless a probe has ruled virtual time out.
	WhyReal error
	// Favored has the commands and directives that the change under test names.
	Favored []string
	// Parallel is how many traces of episodes run at once. More episodes wait for their clusters.
	Parallel int
	// SharesMachine is set if other work keeps the processors busy. Many concurrent reruns then save no time.
	SharesMachine bool

	opts derived
	env  campaign.Env
	menu *draw.Menu
	// reference is nil if there is none.
	target, reference runner
	findsLeaks        bool
	lacks             []campaign.Lack
	register          register.Register
	traits            *traits
	gains             gains
	formats           drive.Formats
	// servers limits the servers of reruns if SharesMachine is set.
	servers *semaphore.Weighted
	// probed has what the probe of the clock has found, until an episode reports it.
	probed triage.Pending
	// running and ran count episodes, and pending the violations that triage has yet to finish with.
	running, ran, pending atomic.Int32
}

// One episode in leakCheckEvery of a sanitizer build has a cluster of its own, which is checked for leaks.
const leakCheckEvery = 8

const (
	// replays is how often a saved trace is run before it counts as passing, and replaysAtOnce on how many clusters.
	replays, replaysAtOnce = 24, 6
	// leastWorkers is how many violations may be confirmed and reduced at once. They mostly wait for their clusters.
	leastWorkers = 8
)

// Adjust fits the engine and the options of its campaign to each other. flags name the servers in a replay command.
func (e *Engine) Adjust(opts *campaign.Options, flags ...string) {
	opts.Concurrency, opts.Workers, opts.Corpus, opts.Own = e.Concurrency(), max(leastWorkers, e.Parallel), "", ""
	if e.opts.Trace != nil {
		opts.Execs, opts.Concurrency, opts.UntilFinding = cmp.Or(opts.Execs, replays), replaysAtOnce, true
	}
	e.SharesMachine, e.servers = opts.KeepSearching, semaphore.NewWeighted(int64(serversPerTrace*e.Parallel))
	e.Replay = func(path string) string { return evidence.CommandLine(append([]string{"replay", path}, flags...)...) }
}

// AllowAdditions makes the engine pass commands and directives that only the target lists, as --allow-additions does.
func (e *Engine) AllowAdditions() { e.gains.allowed = true }

// Name implements [campaign.Engine].
func (*Engine) Name() string { return "swarm" }

// TrialTime is the time that a campaign of two builds reserves at its end: enough for all reruns of a violation that never reproduces.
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

// Progress returns how many episodes have run their trace, and how many findings are in triage.
func (e *Engine) Progress() (ran, pending int) {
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
		if !e.formats.Allow(t, e.opts.Target) {
			t.Reference = nil
			stats.Ruled.Add(outcome.Unavailable, 1)
		}
	}
	fresh := e.opts.Trace != nil || e.findsLeaks && seed%leakCheckEvery == 0
	o := drive.Options{Fresh: fresh, Queued: !fresh, Transcribe: e.comparesAnswers()}
	res, err := e.run(ctx, e.target, t, o)
	stats.Commands, stats.Facts, stats.Digest = uint64(res.Replies), res.Facts, sha256.Sum256(t.Text())
	defer e.ran.Add(1)
	if plan != nil {
		e.learn(&stats, reach.Read(plan, res, e.opts.Target.Catalog))
	}
	found = e.probed.Take()
	var reference *drive.Result
	if err == nil {
		reference, err = e.runReference(ctx, res, o)
	}
	for _, late := range e.target.Late() {
		found = append(found, e.candidatesOf(late, nil)...)
	}
	found = append(found, e.candidatesOf(res, reference)...)
	if err != nil || !o.Transcribe || !res.Trace.Virtual {
		return stats, found, err
	}
	mismatch, err := e.compare(ctx, res, reference, &stats)
	if mismatch != nil {
		mismatch.Done = e.addPending()
		found = append(found, triage.Candidate{Kind: causekey.Divergence, Mismatch: mismatch})
	}
	return stats, found, err
}

// candidatesOf returns the violations of a run. reference is the other build's run of the same trace, or nil.
func (e *Engine) candidatesOf(res, reference *drive.Result) (found []triage.Candidate) {
	for _, v := range res.Violations {
		f := e.failureOf(sighting{res, v})
		if old := counterpart(sighting{res, v}, reference); old != nil {
			f.Shared = old.Signature()
		}
		f.Done = e.addPending()
		found = append(found, triage.Candidate{Failure: f})
	}
	return found
}

func (e *Engine) addPending() (done func()) {
	e.pending.Add(1)
	return func() { e.pending.Add(-1) }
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
	res, err := build.Run(ctx, e.withWakeCommandOf(build, t), o)
	noteBroken(res)
	for _, v := range res.Violations {
		switch {
		case v.Waited && o.Patience != 0: // a timeout under a shortened patience proves nothing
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
		Name: nameOf(t), HangNeedsRerun: true, File: func() (string, []byte) { return TraceFile, t.Text() },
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
