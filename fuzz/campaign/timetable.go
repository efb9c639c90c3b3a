package campaign

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file has all the deadlines of a campaign. Engines and the judge only count runs, and stop when their context ends.

// A campaign may overrun its duration by half, clamped between minOvertime and maxOvertime, or by maxOvertime if only new findings count.
// Confirmation ends stopTime earlier, so that its runs can finish. Nothing is reduced in the last 1/reserveShare of the duration, up to
// maxReserve, so that little work is left at the end.
const (
	minOvertime   = 5 * time.Second
	maxOvertime   = 15 * time.Second
	stopTime      = 3 * time.Second
	overtime      = maxOvertime - stopTime
	overtimeShare = 2
	reserveShare  = 12
	maxReserve    = 2 * time.Minute
)

// The search keeps 1/searchShare of its time, however long trials take. Otherwise a short campaign would try nothing.
const searchShare = 2

// maxStretch is how many times its duration a patient campaign may take to search. An immature server may fail in every episode.
const maxStretch = 3

// yieldAfter is how long a turn waits for triage before it lets the next begin. If triage ends by then, the turn's servers are stopped first.
const yieldAfter = time.Second

// never is later than any campaign ends.
const never = 100 * 365 * 24 * time.Hour

// timetable says how long after its start an engine's campaign stops each kind of work. It is unused without a duration.
type timetable struct {
	start time.Time
	// search is when the search ends if no trial moves the deadline, and firstEpisode when it ends if no episode is complete by then.
	search, firstEpisode time.Duration
	// shrinking and overtime end the reductions and the trials on the engine's own servers.
	shrinking, overtime time.Duration
	// reducing and confirming end all other reductions and trials.
	reducing, confirming time.Duration
	// outlivesTurn is set if reducing and confirming continue during the turns of other engines.
	outlivesTurn bool
}

// phases has a context for each kind of work, which ends when the [timetable] says so.
type phases struct {
	// search is the context of the episodes. allSearches also lasts through the turns of other engines.
	search, allSearches context.Context
	confirming          context.Context
}

func (r *runner) timetable(ctx context.Context) timetable {
	d, plan := r.opts.Duration, timetable{start: time.Now(), search: r.opts.Duration}
	more := min(d/overtimeShare, maxOvertime)
	if r.referenceKind() == refkind.OtherBuild {
		more = maxOvertime
	}
	plan.firstEpisode, plan.reducing = d+more, d-min(d/reserveShare, maxReserve)
	plan.confirming = d + max(0, max(minOvertime, more-stopTime)-r.opts.SetUp)
	if r.opts.Patient {
		plan.confirming = never
		if end, limited := ctx.Deadline(); limited {
			plan.confirming = end.Sub(plan.start)
		}
		plan.firstEpisode, plan.reducing = maxStretch*d+more, plan.confirming-maxOvertime
	}
	plan.shrinking, plan.overtime = plan.reducing, plan.confirming
	if t := r.opts.Turn; t.isTimed() {
		r.fitToTurn(&plan, t)
	}
	return plan
}

// fitToTurn ends the engine's own work with its turn, and the queue's work with the whole campaign.
func (r *runner) fitToTurn(plan *timetable, t *Turn) {
	limit := t.limit.Sub(plan.start)
	lastSearch := max(limit/searchShare, limit-overtime) // the probes may have used a part of the turn
	plan.search, plan.shrinking = min(plan.search, lastSearch), min(plan.shrinking, lastSearch)
	plan.reducing, plan.confirming = plan.shrinking, limit
	if !r.opts.Serial {
		plan.outlivesTurn, plan.confirming = true, t.deadline.Sub(plan.start)
		plan.reducing = max(plan.reducing, plan.confirming-overtime-maxOvertime)
	}
	// The first episode may outlast the turn. Otherwise a campaign with slow probes would compare nothing.
	plan.firstEpisode = max(plan.search, min(plan.firstEpisode, plan.confirming-minOvertime))
	if _, countsEachInput := r.eng.(Overlapping); countsEachInput {
		plan.firstEpisode = min(max(r.opts.Duration, minOvertime), lastSearch)
	}
	plan.overtime = max(limit, plan.firstEpisode)
}

// searching returns the current end of the search. With two builds it reserves time for one trial, but at most half of the search time.
func (r *runner) searching(plan timetable) time.Duration {
	d := plan.search
	if r.referenceKind() != refkind.OtherBuild {
		return d
	}
	paused, trial := r.source.Paused()
	if eng, ok := r.eng.(interface{ TrialTime() time.Duration }); ok {
		trial = max(trial, eng.TrialTime())
	}
	end := d
	if r.opts.Patient && r.decided.Err() == nil {
		end = min(d+paused, maxStretch*d)
	}
	return min(end, max(d/searchShare, plan.confirming-trial))
}

// follow returns the contexts that end as a timetable says, and sets r.stop. release ends them all.
func (r *runner) follow(ctx context.Context, plan timetable) (p phases, release func()) {
	ctx, release = context.WithCancel(ctx)
	until := func(ctx context.Context, d time.Duration) context.Context {
		if r.opts.Duration == 0 {
			return ctx
		}
		ctx, cancel := context.WithCancel(ctx) // with a deadline, a dial would fail before ctx has ended, and look like a hang
		timer := time.AfterFunc(d, cancel)
		context.AfterFunc(ctx, func() { timer.Stop() })
		return ctx
	}
	p.confirming = until(ctx, plan.confirming)
	context.AfterFunc(p.confirming, r.tri.Stop)
	context.AfterFunc(until(ctx, plan.reducing), r.tri.StopReducing)

	overtime, endOvertime := context.WithCancel(ctx)
	ctx, r.stop = context.WithCancel(context.WithValue(ctx, endsKey{}, ends{overtime: overtime}))
	p.search = ctx
	if r.opts.Duration > 0 {
		search, end := context.WithTimeout(context.WithValue(ctx, endsKey{}, ends{overtime, &plan}), plan.firstEpisode)
		p.search = search
		go r.endSearch(search, plan, end)
	}
	// A first episode may outlast the planned overtime. The reference must not be cut off while the target still runs the same input.
	search := p.search
	context.AfterFunc(until(p.confirming, plan.overtime), func() { context.AfterFunc(search, endOvertime) })
	p.allSearches = p.search
	if plan.outlivesTurn {
		p.allSearches = until(ctx, max(plan.search, plan.reducing))
	}
	return p, release
}

// endSearch calls end once the time for searching is up, and the campaign has a complete episode or a finding.
func (r *runner) endSearch(search context.Context, plan timetable, end func()) {
	defer end()
	left := func() time.Duration { return r.searching(plan) - time.Since(plan.start) }
	for wait := left(); wait > 0; wait = left() {
		if closesWithin(search.Done(), min(max(wait, time.Millisecond), time.Second)) { // a trial moves the end
			return
		}
	}
	select {
	case <-r.completed.Done():
	case <-r.decided.Done():
	case <-search.Done():
	}
}

// ends has the further deadlines of an episode's context.
type ends struct {
	overtime context.Context
	plan     *timetable // nil unless the campaign has a duration
}

type endsKey struct{}

func endsOf(ctx context.Context) ends {
	e, _ := ctx.Value(endsKey{}).(ends)
	return e
}

// Overtime returns the context in which to ask the reference about a failure. It never ends before ctx, which is the episode's,
// and usually lasts a few seconds longer.
func Overtime(ctx context.Context) context.Context {
	if overtime := endsOf(ctx).overtime; overtime != nil {
		return overtime
	}
	return ctx
}

// WithOvertime returns a context for work outside a campaign. Whatever deadline is added to it, its [Overtime] is ctx.
func WithOvertime(ctx context.Context) context.Context {
	return context.WithValue(ctx, endsKey{}, ends{ctx, endsOf(ctx).plan})
}

// Allows reports whether [Overtime] lasts for at least d more. ctx is the episode's.
func Allows(ctx context.Context, d time.Duration) bool {
	plan := endsOf(ctx).plan
	return plan == nil || plan.overtime-time.Since(plan.start) >= d
}

// ShrinkUntil returns when an engine has to stop shrinking: after its budget, or shortly before the time is up. An episode may go on for
// longer than that. ctx is the episode's.
func ShrinkUntil(ctx context.Context, budget time.Duration) time.Time {
	if plan := endsOf(ctx).plan; plan != nil {
		budget = min(budget, plan.shrinking-time.Since(plan.start))
	}
	return time.Now().Add(budget)
}
