package replay_test

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

func TestReplayOfAnIntermittentBugRunsUntilItHasAReport(t *testing.T) {
	const asked = 4
	shown := new(bugs.Bug)
	for _, r := range []*bugs.Result{nil, {Runs: asked}, {Present: bugs.Yes, Shown: shown, Hits: asked, Runs: asked}} {
		if got := replay.Episodes(r, asked); got != asked {
			t.Errorf("%+v: %d episodes", r, got)
		}
	}
	got := replay.Episodes(&bugs.Result{Present: bugs.Yes, Shown: shown, Hits: 2, Runs: asked}, asked)
	if missed := math.Pow(0.5, float64(got)); missed > 0.01 {
		t.Errorf("%d episodes miss a bug of every second run with a chance of %.2f", got, missed)
	}
}

// racyTarget shows its bug in one attempt. The embedded methods are not needed.
type racyTarget struct {
	bugs.Replayer
	failsAt int
}

func (racyTarget) Read(_ context.Context, _ string, b *bugs.Bug) (*bugs.Bug, error) { return b, nil }

func (r racyTarget) Show(_ context.Context, b *bugs.Bug, attempt int) (failures []*bugs.Bug, complete bool) {
	if attempt == r.failsAt {
		return []*bugs.Bug{b}, false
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
		b := &bugs.Bug{Signature: failure.Crash("in f"), Reproducer: bugs.Reproducer{Kind: bugs.Trace, Hits: 1, Runs: tc.oneIn}}
		r := bugs.Replay(t.Context(), racyTarget{failsAt: tc.failsAt}, b, bugs.Effort{})
		res, _ := replay.AsTest("race", b, &r, nil, time.Time{})
		if res.Verdict != tc.want || res.Counts().Facts[outcome.Undecided] != tc.undecided {
			t.Errorf("%+v: %s with %v", tc, res.Verdict, res.Counts())
		}
	}
}
