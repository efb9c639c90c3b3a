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
	minOvertime  = 5 * time.Second
	maxOvertime  = 15 * time.Second
	stopTime     = 3 * time.Second
	reserveShare = 12
	maxReserve   = 2 * time.Minute
)

// maxStretch is how many times its duration a patient campaign may take to search. A young server may fail in every episode.
const maxStretch = 3

// never is later than any campaign ends.
const never = 100 * 365 * 24 * time.Hour

// The context of an episode has the timetable, and the context in which findings are confirmed. That of a turn has its limits.
type (
	turnKey      struct{}
	timetableKey struct{}
	overtimeKey  struct{}
)

// timetable says how long after its start a campaign stops each kind of work.
type timetable struct {
	start time.Time
	// firstEpisode is for a campaign that has not completed one by the end of its search.
	firstEpisode, reducing, confirming time.Duration
	// waited is what [register.Register.Waited] said at the start.
	waited time.Duration
}

func (r *runner) timetable(ctx context.Context) timetable {
	d, plan := r.opts.Duration, timetable{start: time.Now()}
	plan.waited, _ = r.register.Waited()
	more := min(d/2, maxOvertime)
	if r.policy().OnlyNew {
		more = maxOvertime
	}
	plan.firstEpisode, plan.reducing = d+more, d-min(d/reserveShare, maxReserve)
	plan.confirming = d + max(0, max(minOvertime, more-stopTime)-r.opts.SetUp)
	if limits, inTurn := ctx.Value(turnKey{}).(turnLimits); inTurn {
		if _, long := r.eng.(Overlapping); long || limits.failing { // no episode has to be completed, and later turns need the time
			plan.firstEpisode = max(d, minOvertime)
		} else {
			plan.firstEpisode = max(plan.firstEpisode, d+min(2*d, maxFirstEpisode))
		}
		plan.confirming = max(d, limits.end.Sub(plan.start)) // a slow set-up must not leave the turn without a comparison
		plan.firstEpisode = min(plan.firstEpisode, plan.confirming)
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
	d := r.opts.Duration
	if !r.policy().OnlyNew {
		return d
	}
	waited, trial := r.register.Waited()
	if eng, ok := r.eng.(interface{ TrialTime() time.Duration }); ok {
		trial = max(trial, eng.TrialTime())
	}
	end := d
	if r.opts.Patient && r.decided.Err() == nil {
		end = min(d+waited-plan.waited, maxStretch*d)
	}
	return min(end, max(d/2, plan.confirming-trial))
}

// follow ends each kind of work when its time has come, until the function that it returns is called.
func (r *runner) follow(plan timetable, stopFiling func()) (release func()) {
	timers := []*time.Timer{time.AfterFunc(plan.reducing, r.tri.StopReducing), time.AfterFunc(plan.confirming, stopFiling)}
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
