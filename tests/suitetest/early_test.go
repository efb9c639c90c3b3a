package suitetest

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// longSuite has cases that take a second each, and begin in the order of their numbers.
type longSuite struct {
	// causeOf returns what is wrong in the case that has begun as the nth, or "".
	causeOf func(n int, retry bool) string
	kind    refkind.Kind

	begun, running atomic.Int32
	// reportedAt has, for each cause, how many cases had begun when its first final result came. crowded counts the retries that did not run alone.
	reportedAt map[string]int
	crowded    atomic.Int32
}

const longSuiteCases, longSuiteParallel = 2 * suite.FewCases, 4

func (s *longSuite) run(t *testing.T) (results []*verdict.Result) {
	cases := copies(t, longSuiteCases)
	numbers := make([]int, len(cases))
	s.reportedAt = map[string]int{}
	synctest.Test(t, func(t *testing.T) {
		results = suite.Run(resources.Simulated(t.Context()), cases, suite.Config{
			Parallel: longSuiteParallel, ReferenceKind: s.kind,
			Again: &suite.Retry{Plays: 3, Cause: func(_ *scenario.Case, r *verdict.Result) string { return r.Cause }},
			Play: func(_ context.Context, c *scenario.Case, _ suite.Gate, retry bool) *verdict.Result {
				n := &numbers[slices.Index(cases, c)]
				if !retry {
					*n = int(s.begun.Add(1))
				}
				before := s.running.Add(1)
				<-time.After(time.Second)
				if after := s.running.Add(-1); retry && before+after > 1 {
					s.crowded.Add(1)
				}
				if cause := s.causeOf(*n, retry); cause != "" {
					return &verdict.Result{Verdict: verdict.Fail, Cause: cause}
				}
				return &verdict.Result{Verdict: verdict.Pass}
			},
			Events: suite.Events{Finished: func(_ *scenario.Case, r *verdict.Result) {
				if _, seen := s.reportedAt[r.Cause]; !seen {
					s.reportedAt[r.Cause] = int(s.begun.Load())
				}
			}},
		})
	})
	if slices.Contains(results, nil) {
		t.Fatal("a case has no result")
	}
	return results
}

func count(results []*verdict.Result, is func(*verdict.Result) bool) int {
	return len(slices.DeleteFunc(slices.Clone(results), func(r *verdict.Result) bool { return !is(r) }))
}

func isFailed(r *verdict.Result) bool { return r.Verdict == verdict.Fail }

// A failure is confirmed before further cases begin, and its retry still runs alone. The later cases of its cause need none.
func TestFirstFailureIsConfirmedAtOnce(t *testing.T) {
	s := longSuite{causeOf: func(n int, _ bool) string { return map[bool]string{true: "wrong"}[n%10 == 0] }}
	results := s.run(t)
	if at := s.reportedAt["wrong"]; at > 10+longSuiteParallel || s.crowded.Load() > 0 {
		t.Errorf("reported after %d cases had begun; %d retries beside other cases", at, s.crowded.Load())
	}
	retried := count(results, func(r *verdict.Result) bool { return r.Again != nil })
	if failed := count(results, isFailed); failed != longSuiteCases/10 || retried != 1 {
		t.Errorf("%d cases have failed, and %d were retried", failed, retried)
	}
}

// A cause that was flaky at first does not excuse a later case, nor fail one without a retry.
func TestEarlyFlakyCauseSettlesNoOtherCase(t *testing.T) {
	for _, comesAgain := range []bool{false, true} {
		s := longSuite{causeOf: func(n int, retry bool) string {
			return map[bool]string{true: "wrong"}[n == 10 && !retry || n == 50 && (!retry || comesAgain)]
		}}
		if failed := count(s.run(t), isFailed); failed != map[bool]int{true: 1}[comesAgain] || s.crowded.Load() > 0 {
			t.Errorf("comes again: %t; %d cases have failed, and %d retries ran beside other cases", comesAgain, failed, s.crowded.Load())
		}
	}
}

// A server with many faults does not hold its suite up for each of them.
func TestOnlyAFewCausesAreConfirmedEarly(t *testing.T) {
	s := longSuite{causeOf: func(n int, _ bool) string {
		return map[bool]string{true: fmt.Sprint("cause ", n)}[n%10 == 0 && n < 100]
	}}
	failed, early := count(s.run(t), isFailed), 0
	for cause, at := range s.reportedAt {
		if cause != "" && at < longSuiteCases {
			early++
		}
	}
	if failed != 9 || early != 3 {
		t.Errorf("%d cases have failed, %d of them before the end; want 9 and 3", failed, early)
	}
}

func TestRerunsOfTwoBuildsGoBeforeNewCases(t *testing.T) {
	s := longSuite{kind: refkind.OtherBuild, causeOf: func(n int, _ bool) string { return map[bool]string{true: "wrong"}[n == 9] }}
	s.run(t)
	if at := s.reportedAt["wrong"]; at > 8+longSuiteParallel {
		t.Errorf("reported after %d cases had begun", at)
	}
}
