package suite

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Again is the former name of [Retry].
//
// Deprecated: Use [Retry].
type Again = Retry

// Retry says how a suite retries the cases that did not pass: on fresh servers, when all others have ended. A case that passes every
// retry is flaky, and its last result counts. If the target crashed, hung for good or broke an invariant, that result stands.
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

// applies reports whether a result must be retried before it counts.
func (a *Retry) applies(r *verdict.Result) bool { return a != nil && a.Plays > 0 && notPassed(r) }

func notPassed(r *verdict.Result) bool {
	return r.Verdict == verdict.Fail || r.Verdict == verdict.Unknown || r.Verdict == verdict.OracleFault ||
		r.SetupFailed() && r.FailsAsNotRun()
}

// retries is the state of the retries of one pass.
type retries struct {
	*suite
	begun  time.Time
	budget time.Duration
	room   capacities
	failed atomic.Bool // a failure has reproduced
}

// retryAll retries the pending cases and reports the results that count. took is how long the suite has taken.
func (s *suite) retryAll(ctx context.Context, took time.Duration, pending []int) {
	r := &retries{suite: s, begun: time.Now(), budget: max(took, minRetryTime), room: newCapacities(s.Drivers)}
	slots := make(chan struct{}, max(1, min(s.Parallel, 8*runtime.NumCPU())))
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

// confirm retries the cases of one cause until one fails again. If ctx ends, a case that was only too slow gets no result: a busy
// machine may have been the cause.
func (r *retries) confirm(ctx context.Context, group []int) {
	confirmed, flaky := false, 0
	for _, i := range group {
		if !confirmed && ctx.Err() == nil && r.inTime() {
			limit := r.Again.Plays
			if flaky >= enoughFlaky {
				limit = 1
			}
			res := r.retry(ctx, i, limit)
			r.results[i] = res
			confirmed = res.Again != nil && res.Again.Came > 0
			if confirmed && failed(res) {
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
}

// byCause groups cases by what they show, the quickest first. Small groups come first: what many cases show is the least likely to
// be flaky.
func (a *Retry) byCause(pending []int, cases []*scenario.Case, results []*verdict.Result) [][]int {
	slices.SortFunc(pending, func(i, j int) int { return cmp.Or(cmp.Compare(results[i].Duration, results[j].Duration), i-j) })
	var groups [][]int
	of := map[string]int{}
	for _, i := range pending {
		key := cases[i].Name()
		if a.Cause != nil {
			key = a.Cause(cases[i], results[i])
		}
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

// retry runs one case again, at most limit times, and returns the result that counts.
func (r *retries) retry(ctx context.Context, i, limit int) *verdict.Result {
	defer r.room.take(ctx, r.cases[i])()
	r.notifyStart(i)
	first := r.results[i]
	again := &verdict.Retries{}
	var last *verdict.Result
	for again.Plays < limit && again.Came == 0 {
		last = r.Play(ctx, r.cases[i], r.admission.Starts(), true)
		if ctx.Err() != nil || last.Verdict == verdict.Skip && !last.NotRun {
			break // inconclusive
		}
		again.Plays++
		if notPassed(last) {
			again.Came++
		}
	}
	if again.Plays == 0 {
		return first
	}
	if again.Came > 0 && failed(first) && !first.TargetFailed() && (last.Verdict == verdict.Unknown || last.Verdict == verdict.OracleFault) {
		last.Again = again // the retry was inconclusive, so it confirms nothing against the target
		return last
	}
	class := judge.Broken // the suite's cases are known to be stable, so one more failure is proof
	if first.TargetFailed() {
		class = judge.Fatal
	}
	if again.Plays < limit || (judge.Tally{Runs: again.Plays, Hits: again.Came}).Rule(class) == judge.Confirmed {
		first.Again = again
		return first
	}
	again.First, last.Again = first, again
	return last
}
