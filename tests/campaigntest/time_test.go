package campaigntest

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
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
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
		Finding: triage.Ruled(tally, judge.Broken), Result: triage.ResultOf(s, [32]byte{}, time.Now()),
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
			o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 3*time.Minute, refkind.OtherBuild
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
		o.Execs, o.Duration, o.Triage.ReferenceKind = 0, time.Minute, refkind.OtherBuild
		if sum, err := campaign.Run(t.Context(), overtimeEngine{}, o); err != nil || sum.Partial.Commands != 1 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// longEpisodeEngine has a first episode that lasts until its overtime ends. It notes whether the episode's own context was still live then.
type longEpisodeEngine struct{ outlastedOvertime atomic.Bool }

func (*longEpisodeEngine) Name() string { return "long" }

func (e *longEpisodeEngine) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	<-campaign.Overtime(ctx).Done()
	e.outlastedOvertime.Store(ctx.Err() == nil)
	return campaign.Stats{Commands: 1}, nil, context.Canceled
}

// An engine runs the target under the episode's context, and the reference under its overtime.
func TestReferenceGetsAsLongAsTheTargetInALongFirstEpisode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, began, e := options(t, quiet()), time.Now(), new(longEpisodeEngine)
		o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 5*time.Second, refkind.OtherBuild
		_, err := campaign.Run(t.Context(), e, o)
		if e.outlastedOvertime.Load() {
			t.Error("the overtime ended while the episode could still go on")
		}
		if took := time.Since(began); err != nil || took > o.Duration+15*time.Second {
			t.Errorf("want an overrun of 15 s at most; the campaign took %v: %v", took, err)
		}
	})
}

// trying is an engine with episodes of a second. Its fifth has a failure whose trial takes some time.
type trying struct {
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
		defer triage.PauseSearch(ctx)()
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
			o.Triage.ReferenceKind, o.Triage.Target = refkind.OtherBuild, triage.Watch(o.Triage.Target)
			e := &trying{needs: tc.needs}
			run(t, e, o)
			if took := time.Since(began).Round(time.Second); took != tc.took || e.besides.Load() > 0 {
				t.Errorf("%s: it took %v, and %d episodes began during the trial", what, took, e.besides.Load())
			}
		})
	}
}

// Whatever the first engine does, the others have their third of the time, less what each keeps free for confirming.
func TestNoTurnTakesTheTimeOfOthers(t *testing.T) {
	for what, tc := range map[string]struct {
		duration, probe, trial time.Duration
		want                   int
	}{
		"an endless probe":                       {3 * time.Minute, time.Hour, 0, 0},
		"an endless trial":                       {3 * time.Minute, 0, time.Hour, 2},
		"a trial that needs the later turns too": {12 * time.Minute, 0, 170 * time.Second, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, began := options(t, quiet()), time.Now()
			o.Execs, o.Duration, o.Triage.ReferenceKind = 0, tc.duration, refkind.OtherBuild
			turn := func(ctx context.Context, name string, o campaign.Options) (*campaign.Summary, error) {
				eng, err := o.Turn.SetUp(ctx, func(ctx context.Context) (campaign.Engine, error) {
					if name != "a" || o.Resume != "" {
						return lateEngine{}, nil
					}
					select {
					case <-time.After(tc.probe):
					case <-ctx.Done():
					}
					return lateEngine{suspect(tc.trial)}, ctx.Err()
				})
				if err != nil {
					return nil, err
				}
				return campaign.Run(ctx, eng, o)
			}
			sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b", "c"}, turn, o)
			if took := time.Since(began); err != nil || took > tc.duration+15*time.Second || sum.ExitCode != tc.want {
				t.Fatalf("%s: after %v: %+v, %v", what, took, sum, err)
			}
			for _, share := range sum.Shares[1:] {
				if share.TookMS < (tc.duration/3 - 12*time.Second).Milliseconds() {
					t.Errorf("%s: %+v", what, share)
				}
			}
		})
	}
}

func TestOptionalProbesLeaveTimeForEpisodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, quiet())
		o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 30*time.Second, refkind.OtherBuild
		turn := func(ctx context.Context, _ string, o campaign.Options) (*campaign.Summary, error) {
			eng, err := o.Turn.SetUp(ctx, func(ctx context.Context) (campaign.Engine, error) {
				endless, cancel := o.Turn.ForOptionalProbes(ctx)
				defer cancel()
				<-endless.Done()
				return lateEngine{}, ctx.Err()
			})
			if err != nil {
				return nil, err
			}
			return campaign.Run(ctx, eng, o)
		}
		sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b"}, turn, o)
		if err != nil || sum.ExitCode != 0 || sum.Shares[0].Episodes == 0 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// On a busy machine, the probes of each engine may take all of its turn.
func TestFirstEpisodeOutlastsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, quiet())
		o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 30*time.Second, refkind.OtherBuild
		turn := func(ctx context.Context, _ string, o campaign.Options) (*campaign.Summary, error) {
			eng, err := o.Turn.SetUp(ctx, func(ctx context.Context) (campaign.Engine, error) {
				probes, cancel := context.WithTimeout(ctx, 26*time.Second) // the first turn may take 27
				defer cancel()
				<-probes.Done()
				return lateEngine{}, ctx.Err()
			})
			if err != nil {
				return nil, err
			}
			return campaign.Run(ctx, eng, o)
		}
		sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b"}, turn, o)
		if err != nil || sum.ExitCode != 0 || sum.Shares[0].Episodes == 0 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// reporting is an engine with episodes of a second. Its fifth reports a suspect whose trial pauses the search.
type reporting struct {
	suspect
	episodes, besides atomic.Int32
	open              atomic.Bool
}

func (*reporting) Name() string { return "reporting" }

func (e *reporting) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	n := e.episodes.Add(1)
	if e.open.Load() && n > 6 { // the sixth may be admitted before the trial has begun
		e.besides.Add(1)
	}
	stats, _, err := lateEngine{}.Episode(ctx, seed)
	if n == 5 {
		return stats, []triage.Candidate{{Subject: e}}, err
	}
	return stats, nil, err
}

func (e *reporting) Investigate(ctx, reducing context.Context, times int) (*triage.Investigation, error) {
	defer triage.PauseSearch(ctx)()
	defer e.open.Store(false)
	e.open.Store(true)
	return e.suspect.Investigate(ctx, reducing, times)
}

// A trial goes on beside the later turns, which search for all of their time. Only the end of the campaign cuts it off.
func TestTrialOutlastsItsTurn(t *testing.T) {
	for _, tc := range []struct {
		duration, needs time.Duration
		cutOff          bool
	}{
		{3 * time.Minute, 100 * time.Second, false},
		{3 * time.Minute, 185 * time.Second, false},
		{3 * time.Minute, time.Hour, true},
		{12 * time.Minute, 200 * time.Second, false},
		{12 * time.Minute, 10 * time.Minute, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, began := options(t, quiet()), time.Now()
			o.Execs, o.Duration = 0, tc.duration
			o.Triage.ReferenceKind, o.Triage.Target = refkind.OtherBuild, triage.Watch(o.Triage.Target)
			first := &reporting{suspect: suspect(tc.needs)}
			turn := func(ctx context.Context, name string, o campaign.Options) (*campaign.Summary, error) {
				if name == "a" {
					return campaign.Run(ctx, first, o)
				}
				return campaign.Run(ctx, lateEngine{}, o)
			}
			sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b", "c"}, turn, o)
			if took := time.Since(began); err != nil || took > tc.duration+15*time.Second {
				t.Fatalf("%+v: after %v: %v", tc, took, err)
			}
			if sum.TookMS > time.Since(began).Milliseconds() {
				t.Errorf("%+v: the summary counts %d ms, of %v", tc, sum.TookMS, time.Since(began))
			}
			if cutOff := sum.Outcomes.Steps[outcome.Unconfirmed] > 0; cutOff != tc.cutOff || first.besides.Load() > 0 {
				t.Errorf("%+v: %+v, and %d of its episodes began during the trial", tc, sum.Shares[0], first.besides.Load())
			}
			for _, share := range sum.Shares[1:] {
				if time.Duration(share.Episodes)*time.Second < tc.duration/3-12*time.Second {
					t.Errorf("%+v: %+v", tc, share)
				}
			}
		})
	}
}

// lateDifference is a [lateEngine] whose suspect is a difference.
type lateDifference struct{ lateEngine }

func (e lateDifference) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	stats, found, err := e.lateEngine.Episode(ctx, seed)
	for i := range found {
		found[i].Kind = causekey.Divergence
	}
	return stats, found, err
}

func TestDifferenceIsTriedBesideLaterTurns(t *testing.T) {
	for needs, want := range map[time.Duration]int{2 * time.Minute: outcome.ExitOK, time.Hour: 2} {
		synctest.Test(t, func(t *testing.T) {
			o, began := options(t, quiet()), time.Now()
			o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 3*time.Minute, refkind.OtherBuild
			turn := func(ctx context.Context, name string, o campaign.Options) (*campaign.Summary, error) {
				if name == "a" {
					return campaign.Run(ctx, lateDifference{lateEngine{suspect(needs)}}, o)
				}
				return campaign.Run(ctx, lateEngine{}, o)
			}
			sum, err := campaign.RunInTurns(t.Context(), []string{"a", "b", "c"}, turn, o)
			if took := time.Since(began); err != nil || took > o.Duration+15*time.Second || sum.ExitCode != want {
				t.Errorf("a trial of %v: after %v: %+v, %v", needs, took, sum, err)
			}
		})
	}
}

func TestOverrunsLeaveTheLastEngineAnEpisode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, quiet())
		o.Execs, o.Duration = 0, 3*time.Minute
		turn := func(ctx context.Context, _ string, o campaign.Options) (*campaign.Summary, error) {
			return campaign.Run(ctx, overlappingOvertime{}, o)
		}
		sum, err := campaign.RunInTurns(t.Context(), []string{"swarm", "commands", "bus", "cases", "sweep", "cluster"}, turn, o)
		if err != nil || sum.Shares[5].TookMS < (35*time.Second).Milliseconds() {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// overlappingOvertime is an [overtimeEngine] whose first episode gets no more time than any other.
type overlappingOvertime struct{ overtimeEngine }

func (e overlappingOvertime) Begin(ctx context.Context, ep campaign.Episode) func() (campaign.Stats, error) {
	stats, _, err := e.Episode(ctx, ep.Seed)
	return func() (campaign.Stats, error) { return stats, err }
}
