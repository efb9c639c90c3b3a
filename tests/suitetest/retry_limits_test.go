package suitetest

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Retries run alone until one reproduces, then together. Each cause is confirmed on its quickest case.
func TestRetriesShareTheMachineOnceTheSuiteHasFailed(t *testing.T) {
	const causes = 4
	cases := copies(t, 40)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var retried atomic.Int32
	allBegun := make(chan struct{})
	results := suite.Run(ctx, cases, suite.Config{
		Parallel: 8,
		Again: &suite.Retry{Plays: 3, Cause: func(c *scenario.Case, _ *verdict.Result) string {
			return string(rune('a' + slices.Index(cases, c)%causes))
		}},
		Play: func(ctx context.Context, c *scenario.Case, _ suite.Gate, retry bool) *verdict.Result {
			res := &verdict.Result{Verdict: verdict.Fail, Duration: time.Duration(100 - slices.Index(cases, c))}
			if !retry {
				return res
			}
			switch retried.Add(1) {
			case 1:
			case causes:
				close(allBegun)
			default:
				select {
				case <-allBegun:
				case <-ctx.Done():
					t.Error("the retries after the first did not run together")
				}
			}
			return res
		},
	})
	for i, r := range results {
		if quickest := i >= len(cases)-causes; (r.Again != nil) != quickest {
			t.Errorf("case %d: retries %v", i, r.Again)
		}
	}
}

// A retry in which only the oracle goes wrong does not confirm a failure of the target.
func TestInconclusiveRetryConfirmsNothing(t *testing.T) {
	results := suite.Run(t.Context(), []*scenario.Case{parseCase(t, setGet)}, suite.Config{
		Again: &suite.Retry{Plays: 3},
		Play: func(_ context.Context, _ *scenario.Case, _ suite.Gate, retry bool) *verdict.Result {
			if retry {
				return &verdict.Result{Verdict: verdict.OracleFault}
			}
			return &verdict.Result{Verdict: verdict.Fail}
		},
	})
	if got := results[0].Verdict; got != verdict.OracleFault {
		t.Errorf("verdict %s, want %s", got, verdict.OracleFault)
	}
}
