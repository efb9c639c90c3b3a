package suitetest

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/resources"
)

func TestCasesBeginInTheirOrder(t *testing.T) {
	cases := copies(t, suite.FewCases)
	var begun []*scenario.Case
	synctest.Test(t, func(t *testing.T) {
		suite.Run(resources.Simulated(t.Context()), cases, suite.Config{
			Parallel: len(cases),
			Play: func(context.Context, *scenario.Case, suite.Gate, bool) *verdict.Result {
				return &verdict.Result{Verdict: verdict.Pass}
			},
			Events: suite.Events{Started: func(c *scenario.Case) { begun = append(begun, c) }},
		})
	})
	if !slices.Equal(begun, cases) {
		t.Error("the cases have begun in another order")
	}
}

func TestSlowPreparationDelaysOnlyItsCase(t *testing.T) {
	cases := copies(t, 3)
	slow, prepared := cases[0], cases[0].Clone()
	var mu sync.Mutex
	var played, finished []*scenario.Case
	synctest.Test(t, func(t *testing.T) {
		suite.Run(resources.Simulated(t.Context()), cases, suite.Config{
			Parallel: len(cases),
			Again:    &suite.Retry{Plays: 1, Cause: func(_ *scenario.Case, r *verdict.Result) string { return r.Cause }},
			Prepare: func(_ context.Context, c *scenario.Case) *scenario.Case {
				if c != slow {
					return c
				}
				<-time.After(time.Minute)
				return prepared
			},
			Play: func(_ context.Context, c *scenario.Case, _ suite.Gate, _ bool) *verdict.Result {
				mu.Lock()
				defer mu.Unlock()
				played = append(played, c)
				if c == prepared {
					return &verdict.Result{Verdict: verdict.Fail, Cause: "wrong"}
				}
				return &verdict.Result{Verdict: verdict.Pass}
			},
			Events: suite.Events{Finished: func(c *scenario.Case, _ *verdict.Result) { finished = append(finished, c) }},
		})
	})
	if !slices.Equal(finished, []*scenario.Case{cases[1], cases[2], prepared}) {
		t.Error("the other cases have not ended first, or the prepared case was not reported")
	}
	if !slices.Equal(played, []*scenario.Case{cases[1], cases[2], prepared, prepared}) {
		t.Errorf("%d runs, want one of each other case, and the prepared case with its retry", len(played))
	}
	if cases[0] != slow {
		t.Error("the caller's list has changed")
	}
}
