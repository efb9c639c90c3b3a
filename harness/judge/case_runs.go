package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// question is what one trial of a case is about: the failure or difference, the policy for its reruns, and a function that reads a run of the case
// as a [Sample].
type question struct {
	Observation
	policy Policy
	// read extracts from a run what each side has shown. It is called for one run at a time.
	read func(*verdict.Result) Sample
	// control is the side that may be run alone, to see whether it has the problem too. It is empty if neither may.
	control verdict.Source
	// settled, if not nil, reports whether another trial has made further runs needless.
	settled func() bool
}

// laterReruns limits the reruns of each further trial in a case that has already failed. Such a trial cannot change the case's verdict, and is often
// about a racy effect of the first difference.
const laterReruns = 12

// policy returns how a trial of this case samples: by retries, or by comparing the rates of two builds. least is the minimum number of reruns for
// two builds.
func (c *Case) policy(least int) Policy {
	if c.Pair == nil || c.Retries == 0 {
		return Retrying(c.Retries)
	}
	p := ComparingRates(max(least, len(c.reruns.results)-1)) // the first round takes in all earlier reruns
	if c.failed {
		p.Limit = laterReruns
	}
	return p
}

// try reruns the case until it can rule on q. All trials of a case share its runs, so a later trial first reads the reruns of the earlier ones.
func (c *Case) try(ctx context.Context, o observation, q question) Trial {
	var reading sync.Mutex
	read := func(r *verdict.Result) Sample {
		reading.Lock()
		defer reading.Unlock()
		return q.read(r)
	}
	text, _, _ := strings.Cut(o.step.Text, "\n")
	q.Place, q.Seen = cmp.Or(q.Place, fmt.Sprintf("line %d: %s", o.step.Line, safetext.Cut(text, maxQuoted))), read(o.run)
	in, rerun := Input{Parallel: c.Parallel, Slow: c.Parallel > laterRound, Settled: q.settled}, c.reruns.series(c.rerun, o.run)
	alone, runs := c.Reference, &c.references
	if q.control == verdict.Target {
		alone, runs = c.Target, &c.targets
	}
	if control := runs.series(alone, nil); alone != nil && q.control != "" {
		in.Control = func(ctx context.Context, _ int, _ bool) Sample { return read(control(ctx)) }
	}
	in.Rerun = func(ctx context.Context) Sample {
		r := rerun(ctx)
		// Skip a few reruns that end before the step on trial, because they say nothing about its answer.
		for left := roundSize; left > 0 && ctx.Err() == nil && c.endsBeforeAnswer(r, o); left-- {
			r = rerun(ctx)
		}
		s := read(r)
		if q.policy.Sequential && o.step.Oracle == nil && in.Control != nil { // the case runs on the target alone, so the reference needs its own run
			s.Reference = in.Control(ctx, 0, false).Reference
		}
		return s
	}
	if c.Pair != nil && in.Settled == nil {
		in.Settled = func() bool { return c.confirmedElsewhere(o) }
	}
	if c.Pair != nil && isServerFailure(q.Seen.Target.Failure) { // a repetition without some steps is another input, with another name
		in.Register, in.Name = c.Register, fmt.Sprint(o.run.InputDigest, " ", o.step.Line, " ", len(o.run.Steps))
	}
	return Try(ctx, in, q.Observation, q.policy)
}

// retry repeats the case until shows reports that a run has the problem again, at most limit times.
func (c *Case) retry(ctx context.Context, o observation, limit int, shows func(*verdict.Result) bool) Tally {
	read := func(r *verdict.Result) Sample { return Sample{Hit: shows(r)} }
	return c.keep(c.try(ctx, o, question{Class: Broken, policy: Retrying(limit), read: read}))
}

// keep saves a trial as evidence for the case's result, and returns its ruling with the counts.
func (c *Case) keep(t Trial) Tally {
	c.trials = append(c.trials, t.Saved()...)
	return t.Tally
}

func (c *Case) rerun(ctx context.Context) *verdict.Result {
	res := c.Rerun(ctx)
	for line, mask := range c.masks {
		c.Pair.hide(res, line, mask)
	}
	return res
}

// pool keeps the runs of a case on one set of sides, such as the reference alone, so that every trial can reuse them.
type pool struct {
	mu      sync.Mutex // held while a trial adds a result
	results []*verdict.Result
}

// series returns a function that gives another run with each call. That function first hands out the runs in the pool, except for observed, and then
// calls run for new ones.
func (p *pool) series(run func(context.Context) *verdict.Result, observed *verdict.Result) func(context.Context) *verdict.Result {
	earlier := slices.DeleteFunc(slices.Clone(p.results), func(r *verdict.Result) bool { return r == observed })
	var calls atomic.Int64
	return func(ctx context.Context) *verdict.Result {
		if i := int(calls.Add(1)) - 1; i < len(earlier) {
			return earlier[i]
		}
		res := run(ctx)
		if ctx.Err() == nil {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.results = append(p.results, res)
		}
		return res
	}
}

// furthest returns the run with the most steps among those that passed, or among all runs if none passed. The later run wins a tie.
func (p *pool) furthest() (best *verdict.Result) {
	for _, r := range p.results {
		if best == nil || isAtLeastAsGood(r, best) {
			best = r
		}
	}
	return best
}

// stepAt returns the step on a line, or nil if the run did not get there.
func stepAt(r *verdict.Result, line int) *verdict.Step {
	if at := slices.IndexFunc(r.Steps, func(st verdict.Step) bool { return st.Line == line }); at >= 0 {
		return &r.Steps[at]
	}
	return nil
}

// endsBeforeAnswer reports whether the rerun r ended before the step whose answer is on trial.
func (c *Case) endsBeforeAnswer(r *verdict.Result, o observation) bool {
	return c.needsControl(o.step) && !o.step.Faulty() && stepAt(r, o.step.Line) == nil
}

// isAtLeastAsGood reports whether a run is at least as good as another. Passing counts before the number of steps.
func isAtLeastAsGood(r, other *verdict.Result) bool {
	if NotPassed(r) != NotPassed(other) {
		return NotPassed(other)
	}
	return len(r.Steps) >= len(other.Steps)
}
