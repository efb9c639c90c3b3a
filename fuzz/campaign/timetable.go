package campaign

import (
	"context"
	"time"
)

// This file has all the deadlines of a campaign. Engines and the judge only count runs, and stop when their context ends.

// After its time, a campaign may go on for half as long, between minOvertime and maxOvertime, or for all of that if only what is new counts.
// Confirming leaves stopTime of it for the runs that it has begun. Nothing is reduced in the last of reserveShare parts of the time, up to
// maxReserve, so that little is left by then.
const (
	minOvertime   = 5 * time.Second
	maxOvertime   = 15 * time.Second
	stopTime      = 3 * time.Second
	overtime      = maxOvertime - stopTime
	overtimeShare = 2
	reserveShare  = 12
	maxReserve    = 2 * time.Minute
)

// The search keeps one of searchShare parts of its time, however long trials take. Otherwise a short campaign would try nothing.
const searchShare = 2

// maxStretch is how many times its duration a patient campaign may take to search. A young server may fail in every episode.
const maxStretch = 3

// lingerAfter is how long a turn waits for its episodes once the search has ended. One without a trial returns within that time.
const lingerAfter = time.Second

// never is later than any campaign ends.
const never = 100 * 365 * 24 * time.Hour

// The context of an episode has the timetable, and the context in which findings are confirmed. That of a turn has its [turn].
type (
	turnKey      struct{}
	timetableKey struct{}
	overtimeKey  struct{}
)

// timetable says how long after its start a campaign stops each kind of work.
type timetable struct {
	start time.Time
	// search is when the search ends if no trial moves that.
	search time.Duration
	// firstEpisode is for a campaign that has not completed one by the end of its search.
	firstEpisode, reducing, confirming time.Duration
	// waited is what [register.Register.Waited] said at the start.
	waited time.Duration
}

func (r *runner) timetable(ctx context.Context) timetable {
	d, plan := r.opts.Duration, timetable{start: time.Now(), search: r.opts.Duration}
	plan.waited, _ = r.register.Waited()
	more := min(d/overtimeShare, maxOvertime)
	if r.policy().OnlyNew {
		more = maxOvertime
	}
	plan.firstEpisode, plan.reducing = d+more, d-min(d/reserveShare, maxReserve)
	plan.confirming = d + max(0, max(minOvertime, more-stopTime)-r.opts.SetUp)
	if t, inTurn := ctx.Value(turnKey{}).(*turn); inTurn { // an earlier turn may have used the overtime
		plan.confirming = t.limit.Sub(plan.start)
		last := max(plan.confirming/searchShare, plan.confirming-overtime)
		plan.search, plan.reducing = min(d, last), min(plan.reducing, last)
		plan.firstEpisode = max(plan.search, min(d+more, plan.confirming-minOvertime))
		if _, byInput := r.eng.(Overlapping); byInput { // it loses nothing if an episode is cut off
			plan.firstEpisode = min(max(d, minOvertime), last)
		}
		if _, lingers := r.eng.(Lingering); lingers {
			plan.confirming = t.campaignLimit.Sub(plan.start)
			plan.reducing = max(plan.reducing, plan.confirming-overtime-maxOvertime)
			// If the probes have used up the turn, those of the next engine would too, and nothing would be compared.
			plan.firstEpisode = max(plan.firstEpisode, min(d+more, plan.confirming-stopTime))
		}
	}
	if r.opts.Patient {
		plan.confirming = never
		if end, limited := ctx.Deadline(); limited {
			plan.confirming = end.Sub(plan.start)
		}
		plan.firstEpisode, plan.reducing = maxStretch*d+more, plan.confirming-maxOvertime
	}
	return plan
}

// searching returns when the search ends, as things stand. Two builds keep the time for a trial free, but at most half of their own.
func (r *runner) searching(plan timetable) time.Duration {
	d := plan.search
	if !r.policy().OnlyNew {
		return d
	}
	waited, trial := r.register.Waited()
	trial = min(trial, waited-plan.waited) // a longer one was of another engine
	if eng, ok := r.eng.(interface{ TrialTime() time.Duration }); ok {
		trial = max(trial, eng.TrialTime())
	}
	end := d
	if r.opts.Patient && r.decided.Err() == nil {
		end = min(d+waited-plan.waited, maxStretch*d)
	}
	return min(end, max(d/searchShare, plan.confirming-trial))
}

// follow ends each kind of work when its time has come, until the function that it returns is called.
func (r *runner) follow(plan timetable, stopFiling func()) (release func()) {
	r.confirming = time.AfterFunc(plan.confirming, stopFiling)
	timers := []*time.Timer{time.AfterFunc(plan.reducing, r.tri.StopReducing), r.confirming}
	released := make(chan struct{})
	go func() {
		left := func() time.Duration { return r.searching(plan) - time.Since(plan.start) }
		for wait := left(); wait > 0; wait = left() {
			select {
			case <-time.After(min(max(wait, time.Millisecond), time.Second)): // a trial moves the end
			case <-released:
				return
			}
		}
		context.AfterFunc(r.completed, r.stop) // the first episode may go on
		context.AfterFunc(r.decided, r.stop)
	}()
	return func() {
		close(released)
		for _, t := range timers {
			t.Stop()
		}
	}
}

// Overtime returns the context in which to ask the reference about a failure. It outlasts ctx, which is the episode's, for as long as the
// campaign still confirms findings.
func Overtime(ctx context.Context) context.Context {
	if overtime, ok := ctx.Value(overtimeKey{}).(context.Context); ok {
		return overtime
	}
	return ctx
}

// WithOvertime returns a context for work outside a campaign. Whatever deadline is added to it, its [Overtime] is ctx.
func WithOvertime(ctx context.Context) context.Context {
	return context.WithValue(ctx, overtimeKey{}, ctx)
}

// Allows reports whether the campaign still confirms findings after a time. ctx is the episode's.
func Allows(ctx context.Context, d time.Duration) bool {
	plan, ok := ctx.Value(timetableKey{}).(timetable)
	return !ok || plan.confirming-time.Since(plan.start) >= d
}

// ShrinkUntil returns when an engine has to stop shrinking: after its budget, or shortly before the time is up. An episode may go on for
// longer than that. ctx is the episode's.
func ShrinkUntil(ctx context.Context, budget time.Duration) time.Time {
	if plan, ok := ctx.Value(timetableKey{}).(timetable); ok {
		budget = min(budget, plan.reducing-time.Since(plan.start))
	}
	return time.Now().Add(budget)
}
