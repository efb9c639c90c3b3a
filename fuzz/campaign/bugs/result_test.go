package bugs

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestReplayOfAnIntermittentBugRunsUntilItHasAReport(t *testing.T) {
	const asked = 4
	showing := func(hits int) *Result {
		return &Result{seen: tracker.Result{Present: tracker.Yes, Shown: new(tracker.Bug), Hits: hits, Runs: asked}}
	}
	for _, r := range []*Result{nil, {seen: tracker.Result{Runs: asked}}, showing(asked)} {
		if got := r.Episodes(asked); got != asked {
			t.Errorf("%+v: %d episodes", r, got)
		}
	}
	got := showing(2).Episodes(asked)
	if missed := math.Pow(0.5, float64(got)); missed > 0.01 {
		t.Errorf("%d episodes miss a bug of every second run with a chance of %.2f", got, missed)
	}
}

// racyTarget shows its bug in one attempt. The embedded methods are not needed.
type racyTarget struct {
	tracker.Replayer
	failsAt int
}

func (racyTarget) Read(_ context.Context, _ string, b *tracker.Bug) (*tracker.Bug, error) {
	return b, nil
}

func (r racyTarget) Show(_ context.Context, b *tracker.Bug, attempt int) (failures []*tracker.Bug, complete bool) {
	if attempt == r.failsAt {
		return []*tracker.Bug{b}, false
	}
	return nil, true
}

// A regression test has at most 200 runs, so it misses a race that needs more. It passes, and counts the bug as undecided.
func TestWhatARegressionTestMissesOfARareRace(t *testing.T) {
	for _, tc := range []struct {
		oneIn, failsAt int
		want           verdict.Verdict
		undecided      int
	}{
		{100, 199, verdict.Fail, 0},
		{100, 200, verdict.Pass, 1},
		{5, -1, verdict.Pass, 0},
	} {
		b := &tracker.Bug{Signature: failure.Crash("in f"), Kind: tracker.Trace, Hits: 1, Runs: tc.oneIn}
		target := &Target{replayer: racyTarget{failsAt: tc.failsAt}}
		res, _ := target.Replay(t.Context(), &Bug{record: b}, 0).AsTest("race", nil, time.Time{})
		if res.Verdict != tc.want || res.Counts().Facts[outcome.Undecided] != tc.undecided {
			t.Errorf("%+v: %s with %v", tc, res.Verdict, res.Counts())
		}
	}
}

func TestReplayThatAnotherFailureCutsShortIsUntested(t *testing.T) {
	for _, row := range []struct {
		seen tracker.Result
		want bool
	}{
		{tracker.Result{Present: tracker.Unknown}, true},
		{tracker.Result{Present: tracker.Unknown, Runs: 2, Other: new(tracker.Bug)}, true},
		{tracker.Result{Present: tracker.No, Runs: 5, Other: new(tracker.Bug)}, false},
	} {
		if got := (&Result{seen: row.seen}).IsUntested(); got != row.want {
			t.Errorf("%+v: untested is %v", row.seen, got)
		}
	}
}
