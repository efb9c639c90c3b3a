package triage

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// finding is a candidate that is being triaged.
type finding struct {
	cause     named
	candidate Candidate
	original  *scenario.Case
	reduced   *scenario.Case
	result    *verdict.Result // of the smallest case that was seen to show the cause
	report    reduce.Report
	confirmed int
	times     int // how many runs confirmed counts; zero means Options.Times
	noise     int
	outOfTime bool // the time ran out before it was confirmed
	alone     bool // the cause was seen on the oracle alone
}

func (f *finding) runOptions(end bool) runOptions {
	return runOptions{f.candidate.Seed, end, f.alone}
}

// shownBy returns the index of the finding's cause among causes, or -1.
func (f *finding) shownBy(causes []named) int {
	return slices.IndexFunc(causes, func(n named) bool { return n.Same(f.cause.Cause) })
}

// reduce confirms a finding, reduces its case and confirms the result. If the reduced case does not reproduce, or the oracle differs from
// itself in it, the reduction is repeated with a stricter test. If that fails too, or ctx ends, the unreduced case is kept.
func (t *Triage) reduce(ctx context.Context, f *finding) {
	short, end := cut(f.original, f.result)
	took := waitsOf(f.result)
	f.reduced = short
	first, ok := t.confirm(ctx, *f, end)
	if !ok {
		if f.outOfTime = f.cause.Kind == Divergence; !f.outOfTime { // one crash on fresh servers is proof enough
			f.confirmed, f.times = 1, 1
		}
		return
	}
	*f = first
	shows := func(ctx context.Context, c *scenario.Case) bool {
		_, causes := t.run(ctx, took.limit(c), first.runOptions(end))
		return first.shownBy(causes) >= 0
	}
	strictly := func(ctx context.Context, c *scenario.Case) bool {
		for range 2 {
			if !shows(ctx, c) {
				return false
			}
		}
		return !t.noisy(ctx, c, &first)
	}
	t.mu.Lock()
	opts := reduce.Options{Budget: t.budget, Parallel: t.opts.Parallel}
	t.mu.Unlock()
	if f.candidate.Small {
		opts.Budget = min(SmallBudget, cmp.Or(opts.Budget, reduce.DefaultBudget))
	}
	reducing, stop := until(ctx, t.reducing)
	defer stop()
	for _, test := range []reduce.Shows{shows, strictly} {
		if reducing.Err() != nil || f.candidate.Small && f.candidate.Result != nil {
			break
		}
		reduced := first
		reduced.reduced, reduced.report = reduce.Case(reducing, short, opts, test)
		t.together(ctx, &reduced, end)
		if reduced, ok = t.confirm(ctx, reduced, end); ok && reduced.valid() &&
			(reduced.confirmed >= first.confirmed || f.cause.Kind != Divergence) {
			*f = reduced
			return
		}
		if !first.valid() {
			break
		}
	}
	if first.confirmed == 0 {
		first.reduced = first.original
		if original, ok := t.confirm(ctx, first, true); ok {
			*f = original
		}
	}
}

// together switches from the oracle alone to both sides, as a replay would run the case, if the cause shows there too.
func (t *Triage) together(ctx context.Context, f *finding, end bool) {
	if f.alone && ctx.Err() == nil {
		_, causes := t.run(ctx, f.reduced, runOptions{seed: f.candidate.Seed, end: end})
		f.alone = f.shownBy(causes) < 0
	}
}

// valid reports whether the finding reproduces and is not noise.
func (f *finding) valid() bool { return f.confirmed > 0 && f.noise == 0 }

// confirm runs a finding's case Times times on both sides and, for a difference, also on two instances of the oracle. It returns the
// finding with the counts, and with the result and cause of a run that reproduced it. ok is false if ctx ended first.
func (t *Triage) confirm(ctx context.Context, f finding, end bool) (_ finding, ok bool) {
	results, causes := make([]*verdict.Result, t.opts.Times), make([][]named, t.opts.Times)
	t.repeat(ctx, func(i int) { results[i], causes[i] = t.run(ctx, f.reduced, f.runOptions(end)) })
	f.confirmed, f.noise = 0, 0
	for i := range results {
		if at := f.shownBy(causes[i]); at >= 0 {
			f.confirmed++
			f.result, f.cause = results[i], causes[i][at]
		}
	}
	if f.confirmed > 0 && f.cause.Kind == Divergence {
		var noise atomic.Int32
		t.repeat(ctx, func(int) {
			if t.noisy(ctx, f.reduced, &f) {
				noise.Add(1)
			}
		})
		f.noise = int(noise.Load())
	}
	return f, ctx.Err() == nil
}

// repeat calls run Times times, up to Parallel at once, unless ctx has ended.
func (t *Triage) repeat(ctx context.Context, run func(i int)) {
	var wg sync.WaitGroup
	room := make(chan struct{}, cmp.Or(t.opts.Parallel, reduce.DefaultParallel))
	for i := range t.opts.Times {
		room <- struct{}{}
		wg.Go(func() {
			defer func() { <-room }()
			if ctx.Err() == nil {
				run(i)
			}
		})
	}
	wg.Wait()
}

// noisy reports whether two instances of the oracle show the finding's difference, in either direction.
func (t *Triage) noisy(ctx context.Context, c *scenario.Case, f *finding) bool {
	if c.Header.TargetOnly {
		return false
	}
	res := runner.Run(ctx, c, runner.Config{
		Oracle: t.opts.Oracle, Target: t.opts.Oracle, Seed: f.candidate.Seed, Mode: mode, Explore: true, SkipEnd: true,
	})
	return slices.ContainsFunc(cause.Of(c, res), f.cause.general.SameEitherWay)
}
