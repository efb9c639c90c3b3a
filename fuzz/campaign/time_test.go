package campaign_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/register"
)

// suspect takes a time to be dismissed as noise.
type suspect time.Duration

func (suspect) Cause() cause.Cause { return cause.Cause{Kind: cause.Invariant, Core: "suspect"} }

func (s suspect) Investigate(ctx, _ context.Context, _ int) (*triage.Investigation, error) {
	tally := judge.Tally{Noise: 1}
	select {
	case <-time.After(time.Duration(s)):
	case <-ctx.Done():
		tally = judge.Tally{OutOfTime: true}
	}
	return &triage.Investigation{
		Group: triage.Ruled(tally, judge.Broken), Result: triage.ResultOf(s, [32]byte{}, time.Now()),
		Files: []evidence.File{{Name: "input"}}, Replay: func(string) string { return "replay" },
	}, nil
}

// lateEngine has episodes of a second, and reports a suspect when it is stopped.
type lateEngine struct{ suspect }

func (lateEngine) Name() string { return "late" }

func (e lateEngine) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	select {
	case <-time.After(time.Second + time.Microsecond):
		return campaign.Stats{Commands: 1}, nil, nil
	case <-ctx.Done():
		return campaign.Stats{}, []triage.Candidate{{Subject: e.suspect}}, ctx.Err()
	}
}

// Three minutes end within 200 s on the bubble's clock, for one fuzzer and for five. What could not be confirmed by then is counted.
func TestMaxTimeIsTheTime(t *testing.T) {
	for _, tc := range []struct {
		engines []string
		needs   time.Duration
		took    time.Duration
		want    outcome.Outcome
	}{
		{nil, 10 * time.Second, 190 * time.Second, outcome.Varies},
		{nil, time.Hour, 192 * time.Second, outcome.Unconfirmed},
		{[]string{"a", "b", "c", "d", "e"}, 10 * time.Second, 190 * time.Second, outcome.Varies},
		{[]string{"a", "b", "c", "d", "e"}, time.Hour, 192 * time.Second, outcome.Unconfirmed},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, began := options(t, quiet()), time.Now()
			o.Execs, o.Duration, o.Triage.OnlyNew = 0, 3*time.Minute, true
			turn := func(ctx context.Context, _ string, o campaign.Options) (*campaign.Summary, error) {
				return campaign.Run(ctx, lateEngine{suspect(tc.needs)}, o)
			}
			var sum *campaign.Summary
			var err error
			if tc.engines == nil {
				sum, err = turn(t.Context(), "", o)
			} else {
				sum, err = campaign.RunInTurns(t.Context(), tc.engines, turn, o)
			}
			if took := time.Since(began); err != nil || took != tc.took || sum.Outcomes.Steps[tc.want] != max(1, len(tc.engines)) {
				t.Errorf("%+v: after %v: %v, %v", tc, took, sum.Outcomes, err)
			}
		})
	}
}

// A finding that takes a minute to dismiss takes that from the later turns.
func TestTurnConfirmsAtTheExpenseOfLaterOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, began := options(t, quiet()), time.Now()
		o.Execs, o.Duration, o.Triage.OnlyNew = 0, 3*time.Minute, true
		needs := map[string]time.Duration{"a": time.Minute}
		sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b", "c", "d", "e"},
			func(ctx context.Context, name string, o campaign.Options) (*campaign.Summary, error) {
				return campaign.Run(ctx, lateEngine{suspect(needs[name])}, o)
			}, o)
		if took := time.Since(began); err != nil || took != o.Duration || sum.ExitCode != 0 {
			t.Errorf("after %v: %v, %v", took, sum.Outcomes, err)
		}
	})
}

// overtimeEngine has episodes that go on for as long as they may.
type overtimeEngine struct{}

func (overtimeEngine) Name() string { return "overtime" }

func (overtimeEngine) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	ctx = campaign.Overtime(ctx)
	<-ctx.Done()
	return campaign.Stats{Commands: 1}, nil, ctx.Err()
}

func TestEndOfOvertimeIsNoError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, quiet())
		o.Execs, o.Duration, o.Triage.OnlyNew = 0, time.Minute, true
		if sum, err := campaign.Run(t.Context(), overtimeEngine{}, o); err != nil || sum.Partial.Commands != 1 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// trying is an engine with episodes of a second. Its fifth has a failure whose trial takes some time.
type trying struct {
	register.Register
	needs             time.Duration
	episodes, besides atomic.Int32
	open              atomic.Bool
}

func (*trying) Name() string { return "trying" }

func (e *trying) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	if e.open.Load() {
		e.besides.Add(1)
	}
	needs := time.Second + time.Microsecond
	if e.episodes.Add(1) == 5 {
		synctest.Wait() // for the other episode to begin
		defer e.Open()()
		defer e.open.Store(false)
		e.open.Store(true)
		ctx, needs = campaign.Overtime(ctx), e.needs
	}
	select {
	case <-time.After(needs):
	case <-ctx.Done():
	}
	return campaign.Stats{Commands: 1}, nil, ctx.Err()
}

func TestSearchMakesRoomForTrials(t *testing.T) {
	for what, tc := range map[string]struct {
		patient     bool
		needs, took time.Duration
	}{
		"a campaign keeps the time for another trial free": {false, 25 * time.Second, 47 * time.Second},
		"a gate searches for all of its time":              {true, 25 * time.Second, 85 * time.Second},
		"a gate finishes its trial":                        {true, time.Hour, time.Hour + 2*time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, began := options(t, quiet()), time.Now()
			o.Execs, o.Duration, o.Concurrency, o.Patient = 0, time.Minute, 2, tc.patient
			o.Triage.OnlyNew, o.Triage.Target = true, triage.Watch(o.Triage.Target)
			e := &trying{Register: register.Of(nil, o.Triage.Target), needs: tc.needs}
			run(t, e, o)
			if took := time.Since(began).Round(time.Second); took != tc.took || e.besides.Load() > 0 {
				t.Errorf("%s: it took %v, and %d episodes began during the trial", what, took, e.besides.Load())
			}
		})
	}
}
