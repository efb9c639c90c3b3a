package suite

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// Retry says how a suite retries the cases that did not pass: on fresh servers, when all others have ended. In a long suite, the
// first few causes do not wait for that (early.go). The judge says what the retries mean.
//
// Retries are per cause: the cases that show one cause are retried, the quickest first, until one of them fails again. The others
// then stand as they are, so a fault that hundreds of cases show costs one more run.
//
// A retry runs alone, so that a busy machine cannot fail the suite. Once a failure has reproduced, the suite fails anyway, and the
// remaining causes are retried several at a time.
type Retry struct {
	// Plays is the most retries of one case. They stop at the first one that fails.
	Plays int
	// Cause names what a result shows. If it is nil, each case is a cause of its own.
	Cause func(c *scenario.Case, r *verdict.Result) string
}

// Retries may begin for as long as the first pass took, and at least for minRetryTime. Once a failure has reproduced they only sort out
// flaky causes, and get half of that.
const minRetryTime = time.Minute

// enoughFlaky is how many flaky cases show that their cause is flaky. Each of its other cases then needs only one retry that passes.
const enoughFlaky = 3

// applies reports whether the ruling on a result waits until all other cases have ended.
func (a *Retry) applies(r *verdict.Result) bool {
	return a != nil && a.Plays > 0 && judge.NotPassed(r) && !judge.Urgent(r)
}

// retries is the state of the retries of one pass.
type retries struct {
	*suite
	begun  time.Time
	budget time.Duration
	room   capacities
}

// newRetries begins a pass of retries. took is how long the suite has taken.
func (s *suite) newRetries(took time.Duration, room capacities) *retries {
	return &retries{suite: s, begun: time.Now(), budget: max(took, minRetryTime), room: room}
}

// retryAll retries the pending cases and reports the results that count. took is how long the suite has taken.
func (s *suite) retryAll(ctx context.Context, took time.Duration, pending []int) {
	r := s.newRetries(took, newCapacities(s.Drivers))
	slots := make(chan struct{}, max(1, min(s.Parallel, 8*resources.CPUs())))
	var wg sync.WaitGroup
	for _, group := range s.Again.byCause(pending, s.cases, s.results) {
		if !r.failed.Load() {
			r.confirm(ctx, group)
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			r.confirm(ctx, group)
		})
	}
	wg.Wait()
}

// inTime reports whether another retry may begin.
func (r *retries) inTime() bool {
	if r.failed.Load() {
		return time.Since(r.begun) < r.budget/2
	}
	return time.Since(r.begun) < r.budget
}

// confirm retries the cases of one cause until one fails again, and reports whether one did. If ctx ends, a case that was only too slow
// gets no result: a busy machine may have been the cause.
func (r *retries) confirm(ctx context.Context, group []int) (confirmed bool) {
	flaky := 0
	for _, i := range group {
		if !confirmed && ctx.Err() == nil && r.inTime() {
			limit := r.Again.Plays
			if flaky >= enoughFlaky {
				limit = 1
			}
			res := r.retry(ctx, i, limit)
			r.results[i] = res
			confirmed = res.Again != nil && res.Again.Came > 0 && res.Flaky() == "" && res.Ruling() == ""
			if confirmed && r.fails(res) {
				r.failed.Store(true)
			}
			if res.Flaky() != "" {
				flaky++
			}
		}
		if ctx.Err() != nil && r.results[i].Again == nil && r.results[i].OnlyLate() {
			r.results[i] = nil
			continue
		}
		r.notify(r.Events.Finished, i)
	}
	return confirmed
}

func (a *Retry) causeOf(c *scenario.Case, r *verdict.Result) string {
	if a.Cause == nil {
		return c.Name()
	}
	return a.Cause(c, r)
}

// byCause groups cases by what they show, the quickest first. Small groups come first: what many cases show is the least likely to
// be flaky.
func (a *Retry) byCause(pending []int, cases []*scenario.Case, results []*verdict.Result) [][]int {
	slices.SortFunc(pending, func(i, j int) int { return cmp.Or(cmp.Compare(results[i].Duration, results[j].Duration), i-j) })
	var groups [][]int
	of := map[string]int{}
	for _, i := range pending {
		key := a.causeOf(cases[i], results[i])
		g, seen := of[key]
		if !seen {
			g = len(groups)
			of[key] = g
			groups = append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}
	slices.SortStableFunc(groups, func(a, b []int) int { return cmp.Compare(len(a), len(b)) })
	return groups
}

// retry has one case ruled on, with at most limit retries, and returns the result that counts.
func (r *retries) retry(ctx context.Context, i, limit int) *verdict.Result {
	defer r.room.take(ctx, r.cases[i])()
	r.notifyStart(i)
	return r.decide(ctx, r.cases[i], r.results[i], limit)
}

// decide has the judge rule on the first result of a case.
func (s *suite) decide(ctx context.Context, c *scenario.Case, first *verdict.Result, retries int) *verdict.Result {
	starts := s.admission.Starts()
	trial := &judge.Case{Retries: retries, Parallel: trialCopies, Rerun: func(ctx context.Context) *verdict.Result { return s.Play(ctx, c, starts, true) }}
	if len(s.Drivers.limited()) > 0 {
		trial.Parallel = 1
	}
	if s.Equip != nil {
		s.Equip(trial, c, starts)
	}
	trial.Confirmed = func(key string) bool {
		_, ok := s.confirmed.Load(key)
		return ok
	}
	res := trial.Decide(ctx, first)
	for _, v := range res.Causes {
		if v.Known == "" && s.fails(res) {
			s.confirmed.Store(v.Key, true)
		}
	}
	return res
}
