package campaign

import (
	"context"
	"sync"
	"time"
)

// This file lets trials outlast their turn. Only they run beside other turns: the engine rejoins between two
// of those to write its result.

// turn is one campaign of an engine in [RunInTurns].
type turn struct {
	// limit is that of its [slot], and campaignLimit is when the last trial of any engine must have ended.
	limit, campaignLimit time.Time
	// aside is closed if the next turn may begin before this one has ended. It then closes tried after its last trial, and waits for resumed.
	aside, tried, resumed chan struct{}
	// sharedUntil is when the last turn ended that ran beside it. It is set before resumed is closed.
	sharedUntil time.Time
	// done is closed once summary and err are set.
	done    chan struct{}
	summary *Summary
	err     error
}

// take runs a turn until it has ended or only lingers. ended says which.
func (s *schedule) take(ctx context.Context, limit time.Duration, run func(context.Context) (*Summary, error)) (t *turn, ended bool) {
	t = &turn{
		limit: time.Now().Add(limit), campaignLimit: time.Now().Add(s.end.Sub(s.now()) + overtime),
		aside: make(chan struct{}), tried: make(chan struct{}), resumed: make(chan struct{}), done: make(chan struct{}),
	}
	if s.duration > 0 {
		ctx = context.WithValue(ctx, turnKey{}, t)
	}
	go func() {
		defer close(t.done)
		t.summary, t.err = run(ctx)
	}()
	select {
	case <-t.done:
		return t, true
	case <-t.aside:
		return t, false
	}
}

// endsWithin waits for the trials of a turn that lingers, and lets it end if they are over in time.
func (t *turn) endsWithin(d time.Duration) bool {
	select {
	case <-t.tried:
	case <-time.After(d):
	}
	select {
	case <-t.tried:
		close(t.resumed)
		<-t.done
		return true
	default:
		return false
	}
}

// mayLinger reports whether the trials that are left can go on beside another turn. Those of differences have fresh servers, and neither
// rows in the register nor a search that waits for them.
func (r *runner) mayLinger() bool {
	if r.opts.UntilFinding && r.decided.Err() != nil { // no other turn follows
		return false
	}
	if _, lingers := r.eng.(Lingering); lingers {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, ep := range r.pending {
		if !ep.complete && !ep.cutOff {
			return false
		}
	}
	return r.queuedFailures == 0 && !r.opts.Serial
}

// linger lets the next turn begin as soon after the search as it can, and calls hush first. rejoin is as [Options].Rejoin.
func (r *runner) linger(search context.Context, hush func()) (rejoin func()) {
	if r.opts.Rejoin != nil {
		return r.opts.Rejoin
	}
	t, inTurn := search.Value(turnKey{}).(*turn)
	if !inTurn || r.confirming == nil {
		return func() {}
	}
	var watching sync.WaitGroup
	watching.Go(func() {
		select {
		case <-search.Done():
		case <-t.tried:
		}
		for may := false; !may; may = r.mayLinger() {
			select {
			case <-time.After(lingerAfter):
			case <-t.tried:
				return
			}
		}
		r.confirming.Reset(time.Until(t.campaignLimit))
		hush()
		since := r.opts.Now()
		close(t.aside)
		<-t.resumed
		r.mu.Lock()
		defer r.mu.Unlock()
		r.took -= max(0, t.sharedUntil.Sub(since)) // the other turns count that time
	})
	return func() {
		close(t.tried)
		watching.Wait()
	}
}
