package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/cause/addition"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/external"
)

// Recorded is the value of --oracle that compares the target with the answers in the case files, without a live reference.
const Recorded = string(oracle.SpecRecorded)

// Suite is a [Gate] whose reference and target are open, ready to run cases.
type Suite struct {
	*Gate
	*Sides
	// Probed is what the probe has found out about the target, such as the features that it lacks. It is nil if the target was not probed.
	Probed *runner.Probed
	// referenceLacks has the features that a recorded reference lacks. With --oracle recorded:any, it has those that both the target and some recorded
	// server lack.
	referenceLacks feature.Set
	// noTLS says why a run of all cases between two builds leaves out the cases about TLS. It is empty if they run.
	noTLS string
	// probes keeps what the probes have found, so that the cases and the fuzzers do not each probe the same server again.
	probes feature.Sides
}

// Open starts the sides and probes the target. A control is not probed, because its target is the reference itself. The caller must close the suite.
func (g *Gate) Open(ctx context.Context, o Servers) (*Suite, error) {
	ctx = slowdown.With(ctx, g.opts.Slowdown)
	o.WantLeaks = true
	opened, err := OpenSides(ctx, o)
	if err != nil {
		return nil, err
	}
	if g.opts.New && opened.Oracle == nil {
		err := errors.New(strings.Join(append([]string{"needs a live reference, such as your last release"}, opened.Why...), "\n"))
		return nil, errors.Join(&FlagError{Flag: "--new", Err: err}, opened.Close())
	}
	if g.opts.New && !g.opts.Fuzzing {
		opened.Set, opened.Pair = nil, true
	}
	s := g.bind(opened)
	ctx = s.Context(ctx)
	if !g.opts.Fuzzing {
		s.referenceLacks = recordedLacks(opened)
	}
	if !o.Control && !g.opts.NoProbe {
		if g.opts.New {
			err = s.probePair(ctx)
		} else {
			s.Probed, err = g.probe(ctx, s.Oracle, s.Target)
		}
		if err != nil {
			return nil, errors.Join(ProbeError{err}, s.Close())
		}
		if s.Any != nil {
			s.referenceLacks &= s.Probed.Lacks
		}
		s.Probed.Lacks &^= s.referenceLacks &^ g.opts.Without
	}
	if g.opts.ProbeTLS {
		if err := s.probeTLS(ctx); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// On returns a suite that compares the caller's own target with the recorded answers, on a fast clock and without a probe. The suites of one gate may
// run concurrently if the gate has one mode and does not update a baseline.
func (g *Gate) On(target oracle.Driver) *Suite {
	return g.bind(&Sides{Target: target, Pace: DefaultPace})
}

func (g *Gate) bind(s *Sides) *Suite {
	suite := &Suite{Gate: g, Sides: s}
	suite.probes.Hook, suite.probes.NeedsPair = g.opts.TopologyHook, g.needsPair
	if !g.opts.New {
		suite.probes.Stock = s.Oracle
	}
	g.bound.Do(func() {
		if g.opts.Fuzzing {
			suite.bindForFuzzing()
			return
		}
		if s.Any == nil {
			g.Baseline.Against(suite.reference())
		} else {
			g.Baseline.Against(oracle.Identity{}) // with no single reference, the target need not have any release's bugs
		}
		g.Baseline.Bind(s.Target.Identity(), g.Modes()[0]) // which differences of the node are accepted depends on the reference
	})
	return suite
}

func (s *Suite) bindForFuzzing() {
	if s.Oracle == s.Target { // in a control, no baseline accepts anything
		return
	}
	id := s.Target.Identity()
	if id.BuildID == bundled.Product { // the bundled node, started by cmd:, lacks the same commands as when it is built in
		id.Product = bundled.Product
	}
	s.Baseline.Against(s.Reference)
	if s.ReferenceKind() == refkind.OtherBuild && !s.IsRecordedBuild() {
		s.Baseline.SendKnownBugs()
	}
	s.Baseline.BindForFuzzing(id)
}

// Context returns a context that carries the suite's probe results, for [feature.Of] and [feature.Start].
// Its limits are multiplied by the suite's slowdown, once that is known.
func (s *Suite) Context(ctx context.Context) context.Context {
	factor := s.opts.Slowdown
	if s.Probed != nil {
		factor = s.Probed.Slowdown
	}
	return feature.With(slowdown.With(ctx, factor), &s.probes)
}

// ReferenceKind says whether the reference is a recording, a trusted live server, or another build (--new).
func (s *Suite) ReferenceKind() refkind.Kind {
	return refkind.OfLive(s.opts.New).ForCases(s.Oracle != nil)
}

// Slowdown is how many times longer than usual the suite waits for its servers.
func (s *Suite) Slowdown() int {
	if s.Probed != nil {
		return s.Probed.Slowdown
	}
	return max(1, s.opts.Slowdown)
}

// Run holds the settings of one call of [Suite.Run].
type Run struct {
	Seed uint64
	// VariesSeed gives each case another of the seeds after Seed.
	VariesSeed bool
	// Parallel is how many cases run at once. Zero picks a number for the machine.
	Parallel int
	// Prefer selects the cases that begin first, the strongest preference first.
	Prefer []suite.Preference
	// Lag delays steps and packets at random, by at most this much.
	Lag time.Duration
	// Relay injects a fault into the target's traffic. It may be nil.
	Relay *liar.Fault
	// FailFast stops the run at the first confirmed failure.
	FailFast bool
	// MaxTime stops the run after this time. Zero is no limit.
	MaxTime time.Duration
	// SkipSlow skips the cases that would wait more than [maxWait] on a live reference. With --new they are not skipped, but started first.
	SkipSlow bool
	// Skip returns why a case is skipped, or "". It applies after the baselines, and may be nil.
	Skip func(*scenario.Case) string
	// Added has the commands, directives and fields that only the target has, if the sides are two builds of one server.
	Added addition.Names
	// Extend returns the cases with further steps that come from the live servers' own tables, such as a row for a new command. It may be nil.
	Extend func(ctx context.Context, reference, target oracle.Driver, cases []*scenario.Case) []*scenario.Case
	// Prepare returns the case to run in place of c. It is called only when c begins, so that a slow preparation delays no other case. It is nil
	// unless the reference is another build.
	Prepare func(ctx context.Context, reference, target oracle.Driver, c *scenario.Case) *scenario.Case

	// Entries, which may be nil, tracks the work that has no outcome yet. It gets an open entry for each case and mode, which the case's result
	// closes.
	Entries *register.Entries

	// The callbacks below are called one at a time. Any may be nil.

	// Started is called when a case begins, and again when it is retried.
	Started func(name, mode string)
	// Pending receives a result that is not final yet, because reruns must first confirm its cause, or a server's counter that differs between the
	// builds.
	Pending func(*verdict.Result)
	// Finished receives the result that counts, once for each case and mode.
	Finished func(*verdict.Result)
	// Counting receives the number of cases that are being rerun because a server's counter, such as one in INFO, differs between the builds.
	Counting func(cases int)
}

// Outcome is what [Suite.Run] returns: the results of the cases, and what did not run.
type Outcome struct {
	// Results are those of the cases that finished, mode after mode and in the order of the cases.
	Results []*verdict.Result
	// NotRun names the cases that did not finish.
	NotRun []string
	// StoppedBy names the flag that stopped the run early, such as "--fail-fast". It is empty if the run is complete, or if a signal interrupted it.
	StoppedBy string

	notRunSteps int
}

var errMaxTime = errors.New("--max-time")

// ErrFailFast is the cause with which the caller of [Suite.Run] cancels its context for a failure outside the cases.
var ErrFailFast = errors.New("--fail-fast")

// Run runs the cases in each mode of the gate.
func (s *Suite) Run(ctx context.Context, cases []*scenario.Case, r Run) (out Outcome) {
	if r.MaxTime > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, r.MaxTime, errMaxTime)
		defer cancel()
	}
	ctx = s.Context(ctx)
	if cases = s.Lay(cases); r.Extend != nil {
		cases = r.Extend(ctx, s.Oracle, s.Target, cases)
	}
	cfg, parallel := s.config(r), cmp.Or(r.Parallel, suite.DefaultParallel(s.Oracle))
	if o := s.Oracle; o != nil && o.Capabilities().Has(oracle.CapFresh) && len(cases)*len(s.Modes()) > parallel {
		cfg.Reused = external.NewPool(o)
		defer cfg.Reused.Close()
	}
	if !s.IsRecordedBuild() {
		cfg.Unrecorded = new(runner.ShownBugs)
	}
	entries, steps := cmp.Or(r.Entries, new(register.Entries)), map[string]int{}
	for _, mode := range s.Modes() {
		for _, c := range cases {
			entries.Open(entryOf(c, mode))
			steps[c.Name()] = len(c.StepList())
		}
	}
	events := runner.Events{Counting: r.Counting, Doubted: withoutCase(r.Pending), Finished: func(c *scenario.Case, res *verdict.Result) {
		judge.CloseCase(entries, entryOf(c, cfg.Mode), res)
		judge.EnterCase(register.Of(s.Oracle, s.Target), res)
		if s.nameKnownFault(res); r.Finished != nil {
			r.Finished(res)
		}
	}}
	if r.Started != nil {
		events.Started = func(c *scenario.Case) { r.Started(c.Name(), cfg.Mode) }
	}
	for _, cfg.Mode = range s.Modes() {
		if s.Baseline.Mode() != cfg.Mode {
			s.Baseline.SetMode(cfg.Mode)
		}
		results := s.runAll(ctx, cases, cfg, parallel, events)
		isStopped := slices.Contains(results, nil)
		out.Results = append(out.Results, slices.DeleteFunc(results, func(res *verdict.Result) bool { return res == nil })...)
		if isStopped {
			break
		}
	}
	for _, e := range entries.StillOpen(register.KindCase) {
		out.NotRun = append(out.NotRun, e.Input)
		out.notRunSteps += steps[e.Input]
	}
	switch {
	case entries.StillOpen(register.KindCase, register.KindTrial, register.KindCounter) == nil:
	case context.Cause(ctx) == errMaxTime:
		out.StoppedBy = fmt.Sprint(errMaxTime, " ", r.MaxTime)
	case ctx.Err() == nil, context.Cause(ctx) == ErrFailFast:
		out.StoppedBy = ErrFailFast.Error()
	}
	return out
}

func entryOf(c *scenario.Case, mode string) register.Entry {
	return register.Entry{Kind: register.KindCase, Input: c.Name(), Detail: mode}
}

func withoutCase(f func(*verdict.Result)) func(*scenario.Case, *verdict.Result) {
	if f == nil {
		return nil
	}
	return func(_ *scenario.Case, r *verdict.Result) { f(r) }
}

// config returns the runner's configuration for a run. The caller sets its Mode.
func (s *Suite) config(r Run) runner.Config {
	cfg := runner.Config{
		Oracle: s.Oracle, Target: s.Target, Pace: s.Pace, Probed: s.Probed, TrustRecording: true, Substitute: s.Substitute,
		Seed: r.Seed, VariesSeed: r.VariesSeed, Lag: r.Lag, Lie: r.Relay, FailFast: r.FailFast, Prefer: r.Prefer,
		Causes: s.causesWith(r.Added), Omit: s.Baseline.Omit(), OmitIn: s.Baseline.OmitIn, Like: s.Baseline.Recordings,
		ReferenceLacks: s.referenceLacks, Snapshot: !s.Baseline.AllowsUnrecorded(), Listed: s.Baseline.ListsAll,
		ReferenceKind: s.ReferenceKind(),
		Beyond: func(c *scenario.Case) (string, outcome.Outcome) {
			if why, reason := s.beyondReference(c); why != "" || !r.SkipSlow || s.ReferenceKind() == refkind.OtherBuild {
				return why, reason
			}
			return s.tooSlow(c), outcome.TooSlow
		},
		Skip: func(c *scenario.Case) string {
			why := s.Baseline.Skip(c.Name())
			if beyond, _ := s.beyondReference(c); beyond != "" {
				return why
			}
			if why == "" && r.Skip != nil {
				why = r.Skip(c)
			}
			return why
		},
	}
	if r.Prepare != nil {
		cfg.Prepare = func(ctx context.Context, c *scenario.Case) *scenario.Case {
			return r.Prepare(ctx, s.Oracle, s.Target, c)
		}
	}
	if s.Any != nil {
		cfg.Any = s.Any.WithRedis
	}
	if s.opts.Retries > 0 {
		shown := func(_ *scenario.Case, r *verdict.Result) string { return cause.Shown(r) }
		cfg.Again = &suite.Retry{Plays: s.opts.Retries, Cause: shown}
	}
	return cfg
}

// maxWait is how long a case may wait in real time on a live reference before SkipSlow skips it. A limit of a minute would double the time of a full
// run.
const maxWait = 30 * time.Second

// tooSlow returns why SkipSlow skips a case, or "".
func (s *Suite) tooSlow(c *scenario.Case) string {
	if s.Oracle == nil || suite.Waits(c) <= maxWait {
		return ""
	}
	return fmt.Sprintf("more than %s on a live server: name the case to run it, or use --oracle recorded", maxWait)
}
