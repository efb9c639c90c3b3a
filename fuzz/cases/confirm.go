package cases

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// A mutant may have lost a necessary wait, or its wait may be too short on a busy machine. So a difference must reproduce several times
// before it becomes a candidate. In those runs one side may lag the other by patience.
const (
	reruns   = 4
	patience = 10 * time.Second
)

// suspect is the confirmation state of a cause.
type suspect struct {
	turn     chan struct{}                 // one run at a time tries to confirm it
	reported atomic.Pointer[scenario.Case] // the case that was reported, or nil
}

// excuses are the differences that say nothing about the target. Each is given a run that ended with a difference.
var excuses = []struct {
	name    string
	applies func(*verdict.Result) bool
}{
	{"target-does-not-execute", cause.Unexecuted},
	{taskByClock, showsMigrationTask},
	{writeAfterSnapshot, writesToSnapshotChannel},
	{replyOnMainChannel, repliesOnMainChannel},
	{replyInStream, repliesInStream},
	{sortStaleErrno, sortsAfterRangeError},
	{randomInRedis, drawsInAnotherOrder},
}

// excuse returns the name of the first excuse for a difference, or "".
func excuse(res *verdict.Result) string {
	for _, e := range excuses {
		if e.applies(res) {
			return e.name
		}
	}
	return ""
}

// judge counts or reports what a run shows.
func (e *Engine) judge(ctx context.Context, ep campaign.Episode, j *joined, res *verdict.Result, stats *campaign.Stats) {
	causes := cause.Of(j.Case, res)
	key, accepted := triage.Judge(e.env.Baseline, j.Case, res)
	switch {
	case causes == nil:
	case accepted:
		stats.Accepted = map[string]uint64{key: 1}
	case causes[0].Kind != cause.Divergence:
		for _, ca := range causes {
			ep.Report(triage.Candidate{Case: j.Case, Kind: ca.Kind, Note: ca.Key()})
		}
	case excuse(res) != "":
		stats.Held = map[string]uint64{excuse(res): 1}
	default:
		switch c, o := e.candidate(ctx, ep.Seed, j, res, key); o {
		case dismissed:
			stats.Flaky = 1
		case random:
			stats.Held = map[string]uint64{randomInRedis: 1}
		case transient:
			stats.Held = map[string]uint64{transientInRedis: 1}
		default:
			ep.Report(*c)
		}
	}
}

// randomInRedis names a difference in an answer that Redis itself gives differently from run to run.
const randomInRedis = "random-in-redis"

// transientInRedis names a difference in a wait for a state that Redis only passes through, so that a faster server may never show it.
const transientInRedis = "transient-in-redis"

// outcome is what the reruns say about a difference. When outcomes are combined, the greatest wins.
type outcome int

const (
	confirmed outcome = iota
	undecided         // time ran out, or the sides were never in step
	dismissed
	transient // the oracle leaves the awaited state by itself
	random    // the oracle's own answer varies
)

// candidate returns the candidate for a difference, unless the reruns rule it out.
func (e *Engine) candidate(ctx context.Context, seed uint64, j *joined, res *verdict.Result, key string) (*triage.Candidate, outcome) {
	stored, _ := e.suspects.LoadOrStore(key, &suspect{turn: make(chan struct{}, 1)})
	s := stored.(*suspect)
	c, shown, o := j.Case, res, confirmed
	if s.reported.Load() == nil {
		c, shown, o = e.recheck(ctx, seed, j, res)
	}
	if o >= dismissed {
		return nil, o
	}
	s.turn <- struct{}{} // whoever holds it ends with ctx
	defer func() { <-s.turn }()
	if first := s.reported.Load(); first != nil {
		return &triage.Candidate{Case: first, Kind: cause.Divergence, Note: key, Again: true}, confirmed
	}
	if o == confirmed {
		if o = e.confirm(ctx, seed, c, shown); o >= dismissed {
			return nil, o
		}
	}
	s.reported.Store(c)
	return &triage.Candidate{Case: c, Kind: cause.Divergence, Note: key, Result: shown}, o
}

// recheck reruns a chain, which dismisses most differences. If the differing mutant also differs alone it returns that mutant, and
// otherwise the chain, each with a result that shows the difference.
func (e *Engine) recheck(ctx context.Context, seed uint64, j *joined, res *verdict.Result) (*scenario.Case, *verdict.Result, outcome) {
	c, shown := j.Case, res
	o := e.all(func() outcome { return e.rerun(ctx, seed, j.Case, res) }, func() outcome {
		if i, within := j.reached(res); within && i > 0 {
			alone := runner.Run(ctx, j.mutants[i], e.patient(seed))
			if ctx.Err() == nil && slices.ContainsFunc(cause.Of(j.mutants[i], alone), cause.Of(j.Case, res)[0].Same) {
				c, shown = j.mutants[i], alone
			}
		}
		return confirmed
	})
	return c, shown, o
}

// confirm does the remaining runs of a case whose result shows a difference.
func (e *Engine) confirm(ctx context.Context, seed uint64, c *scenario.Case, res *verdict.Result) outcome {
	checks := slices.Repeat([]func() outcome{func() outcome { return e.rerun(ctx, seed, c, res) }}, reruns-1)
	return e.all(append(checks,
		func() outcome { return e.showsFenced(ctx, c, seed) },
		func() outcome { return e.lastsOnOracle(ctx, c, seed, res) },
		func() outcome { return e.showsOnlyOnTarget(ctx, c, seed, cause.Of(c, res)[0]) },
	)...)
}

// all runs checks, at the same time unless a driver has few nodes, and returns the outcome that counts.
func (e *Engine) all(checks ...func() outcome) outcome {
	outcomes := make([]outcome, len(checks))
	var wg sync.WaitGroup
	for i, check := range checks {
		if wg.Go(func() { outcomes[i] = check() }); limited(e.env.Oracle) || limited(e.env.Target) {
			wg.Wait()
		}
	}
	wg.Wait()
	return slices.Max(outcomes)
}

func limited(d oracle.Driver) bool {
	_, is := d.(oracle.Limited)
	return is
}

// rerun checks that a case shows the difference of an earlier result once more. It tries twice if the sides are out of step.
func (e *Engine) rerun(ctx context.Context, seed uint64, c *scenario.Case, before *verdict.Result) outcome {
	for try := 0; try < 2 && ctx.Err() == nil; try++ {
		res := runner.Run(ctx, c, e.patient(seed))
		switch {
		case ctx.Err() != nil:
		case !slices.ContainsFunc(cause.Of(c, res), cause.Of(c, before)[0].Same):
			return dismissed
		case !slices.Equal(lastOfOracle(res), lastOfOracle(before)):
			return random
		case !outOfStep(res):
			return confirmed
		}
	}
	return undecided
}

// lastStep returns the step that ended a run with a difference.
func lastStep(res *verdict.Result) *verdict.Step { return &res.Steps[len(res.Steps)-1] }

// lastOfOracle is the oracle's answer in the step that ended a run with a difference.
func lastOfOracle(res *verdict.Result) []string { return lastStep(res).Oracle.Lines }

// patient returns the configuration for a rerun.
func (e *Engine) patient(seed uint64) runner.Config {
	cfg := e.config(seed)
	cfg.Patience, cfg.SkipEnd = patience, true
	return cfg
}

// showsFenced checks that the sides still differ when every packet is fenced. If they do not, the difference was a race between a packet
// and the next step.
func (e *Engine) showsFenced(ctx context.Context, c *scenario.Case, seed uint64) outcome {
	f := fenced(c)
	if f == nil || !e.asWritten(c) {
		return confirmed
	}
	return decide(ctx, len(cause.Of(f, runner.Run(ctx, f, e.patient(seed)))) > 0)
}

// lastsOnOracle checks that the oracle stays for a few cron ticks in the state that the target failed to reach in a wait. A case holds a
// passing state open, for example with a delay, and its mutant may have lost that.
func (e *Engine) lastsOnOracle(ctx context.Context, c *scenario.Case, seed uint64, res *verdict.Result) outcome {
	line := lastStep(res).Line
	var steps []scenario.Step
	for _, st := range c.Steps() {
		if st.Line <= line {
			steps = append(steps, *st)
		}
	}
	if len(steps) == 0 || steps[len(steps)-1].Actor != "wait" {
		return confirmed
	}
	hold := steps[len(steps)-1].Clone()
	hold.Actor, hold.Words = "hold", append(hold.Words[:1], scenario.Lit("for=300ms"))
	extended := *c
	extended.Sections = []scenario.Section{{Steps: append(steps, hold)}}
	valid, err := runner.Validate(&extended)
	if err != nil {
		return confirmed
	}
	cfg := e.patient(seed)
	cfg.Target, cfg.Probed = cfg.Oracle, nil
	switch res := runner.Run(ctx, valid, cfg); {
	case ctx.Err() != nil:
		return undecided
	case len(res.Steps) == len(steps)+1 && res.Steps[len(steps)].Verdict != verdict.Pass:
		return transient
	}
	return confirmed
}

// showsOnlyOnTarget checks that the real nodes which stand in for the puppets on the target are not what makes the difference: Redis
// must not show it when it is set up in the same way.
func (e *Engine) showsOnlyOnTarget(ctx context.Context, c *scenario.Case, seed uint64, ca cause.Cause) outcome {
	if e.asWritten(c) {
		return confirmed
	}
	cfg := e.patient(seed)
	cfg.Target, cfg.Probed = cfg.Oracle, &runner.Probed{Server: feature.Server{Lacks: feature.Bus | feature.NodesConf}}
	return decide(ctx, !slices.ContainsFunc(cause.Of(c, runner.Run(ctx, c, cfg)), ca.Same))
}

func decide(ctx context.Context, shows bool) outcome {
	switch {
	case ctx.Err() != nil:
		return undecided
	case shows:
		return confirmed
	}
	return dismissed
}

// maxAge is how much later the target's server may start than the oracle's. With a larger gap, startup delays have expired on one side but
// not on the other.
const maxAge = 700 * time.Millisecond

// outOfStep reports whether a run is inconclusive because the servers of the two sides started too far apart.
func outOfStep(res *verdict.Result) bool {
	return slices.ContainsFunc(res.Steps, func(st verdict.Step) bool {
		actor, _, _ := strings.Cut(st.Text, " ")
		return (actor == "node" || actor == "restart") && st.Oracle != nil && st.Target != nil &&
			st.Target.Duration-st.Oracle.Duration > maxAge
	})
}
