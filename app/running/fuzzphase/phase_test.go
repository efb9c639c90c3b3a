package fuzzphase

import (
	"context"
	"crypto/sha256"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// oneEpisode is a series whose only episode calls a function.
type oneEpisode struct {
	run   func(context.Context)
	found []triage.Candidate
	ended atomic.Bool
}

func (*oneEpisode) Name() string                 { return "test" }
func (*oneEpisode) Close() error                 { return nil }
func (*oneEpisode) CountsSeeds()                 {}
func (*oneEpisode) Rest()                        {}
func (*oneEpisode) Progress() (ran, pending int) { return 0, 0 }
func (s *oneEpisode) HasVerdict(uint64) bool     { return s.ended.Load() }

func (s *oneEpisode) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	s.run(ctx)
	s.ended.Store(true)
	return campaign.Stats{Commands: 1}, s.found, nil
}

func planOf(f fuzzer, run func(context.Context), found ...triage.Candidate) Plan {
	f.open = func(_, _ context.Context, _ *phase, _ *campaign.Options) (series, error) {
		return &oneEpisode{run: run, found: found}, nil
	}
	return Plan{fuzzer: f, Episodes: 1}
}

// afterCases runs the phases after one case with a verdict, and returns the entries that they leave open.
func afterCases(t *testing.T, plans Plans, v verdict.Verdict) []register.Entry {
	t.Helper()
	rules, err := gate.New(gate.Options{New: true})
	if err != nil {
		t.Fatal(err)
	}
	var entries register.Entries
	phases := Begin(t.Context(), plans, Options{
		Suite: &gate.Suite{Gate: rules}, Cases: gate.Run{Entries: &entries}, Out: report.New(report.JSON, io.Discard, report.Options{}), MeasuresCoverage: true,
		Campaign: campaign.Options{Triage: triage.Options{Target: faketest.New(nil)}},
	})
	cases := gate.Outcome{Results: []*verdict.Result{{Verdict: v}}}
	phases.AwaitSearch(cases)
	if _, err := phases.Finish(t.Context(), cases); err != nil {
		t.Fatal(err)
	}
	return entries.StillOpen()
}

func TestTheBusDoesNotWaitForTheSwarm(t *testing.T) {
	if resources.Files() < filesForBoth {
		t.Skip("the searches take turns with so few open files")
	}
	busHasRun := make(chan struct{})
	plans := Plans{
		Swarm: planOf(swarmFuzzer, func(context.Context) { <-busHasRun }),
		Bus:   planOf(busFuzzer, func(context.Context) { close(busHasRun) }),
	}
	if open := afterCases(t, plans, verdict.Pass); open != nil {
		t.Errorf("still open: %v", open)
	}
}

func TestTheRestOfARunOwesItsEpisodesEvenIfItsCasesAreSkipped(t *testing.T) {
	for _, isRest := range []bool{false, true} {
		ran := false
		plans := Plans{Swarm: planOf(swarmFuzzer, func(context.Context) { ran = true })}
		plans.Swarm.isRest = isRest
		if open := afterCases(t, plans, verdict.Skip); ran != isRest || open != nil {
			t.Errorf("rest %t: the episode has run: %t, still open: %v", isRest, ran, open)
		}
	}
}

func TestAHurriedSearchBeginsWhenFewCasesAreLeft(t *testing.T) {
	if resources.Files() < filesForBoth {
		t.Skip("a search follows all cases with so few open files")
	}
	rules, err := gate.New(gate.Options{New: true})
	if err != nil {
		t.Fatal(err)
	}
	hasRun, ignore := make(chan struct{}), func(*verdict.Result) {}
	plan := planOf(swarmFuzzer, func(context.Context) { close(hasRun) })
	settings := gate.Run{Entries: new(register.Entries), MaxTime: ampleTime*plan.searchTime() - time.Second, Pending: ignore, Finished: ignore}
	phases := Begin(t.Context(), Plans{Swarm: plan}, Options{
		Suite: &gate.Suite{Gate: rules}, Cases: settings, Out: report.New(report.JSON, io.Discard, report.Options{}),
		Campaign: campaign.Options{Triage: triage.Options{Target: faketest.New(nil)}},
	})
	settings = phases.Overlapping(t.Context(), settings, fewCases+2)
	settings.Pending(&verdict.Result{Case: "first"})
	settings.Finished(&verdict.Result{Case: "first"})
	if phases.swarm.searched != nil {
		t.Fatalf("the search has begun with %d cases left", fewCases+1)
	}
	settings.Finished(&verdict.Result{Case: "second"})
	<-hasRun
	if _, err := phases.Finish(t.Context(), gate.Outcome{}); err != nil {
		t.Error(err)
	}
}

// crash is a crash of the target with the given counts of its trial.
type crash struct{ finding triage.Finding }

func (crash) Cause() cause.Cause {
	return cause.Cause{Kind: causekey.TargetCrash, Core: "function", Title: "crash in function"}
}

func (c crash) Investigate(_, _ context.Context, _ int) (*triage.Investigation, error) {
	return &triage.Investigation{
		Finding: c.finding, Result: triage.ResultOf(c, sha256.Sum256(nil), time.Now()),
		Files: []evidence.File{{Name: "repro.trace"}}, Replay: func(path string) string { return "slotdiff replay " + path },
	}, nil
}

func TestFailFastStopsForAFinding(t *testing.T) {
	if resources.Files() < filesForBoth {
		t.Skip("a search follows all cases with so few open files")
	}
	rules, err := gate.New(gate.Options{New: true})
	if err != nil {
		t.Fatal(err)
	}
	confirmed := triage.Finding{Confirmed: 1, Times: 1}
	for name, tt := range map[string]struct {
		finding         triage.Finding
		failFast, stops bool
	}{
		"a confirmed finding": {confirmed, true, true},
		"an unconfirmed one":  {triage.Finding{Times: 3}, true, false},
		"without the flag":    {confirmed, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			plans := Plans{
				Swarm: planOf(swarmFuzzer, func(ctx context.Context) {
					if tt.stops {
						<-ctx.Done()
					}
				}),
				Bus: planOf(busFuzzer, func(context.Context) {}, triage.Candidate{Subject: crash{tt.finding}}),
			}
			phases := Begin(t.Context(), plans, Options{
				Suite: &gate.Suite{Gate: rules}, Cases: gate.Run{Entries: new(register.Entries), FailFast: tt.failFast},
				Out: report.New(report.JSON, io.Discard, report.Options{}), Campaign: campaign.Options{Triage: triage.Options{Target: faketest.New(nil)}},
			})
			cases, release := phases.UntilFinding(t.Context())
			defer release()
			if tt.stops {
				<-cases.Done()
			}
			phases.AwaitSearch(gate.Outcome{})
			result, err := phases.Finish(t.Context(), gate.Outcome{})
			if stopped := context.Cause(cases) == gate.ErrFailFast; err != nil || stopped != tt.stops {
				t.Errorf("the cases were stopped: %t (%v)", stopped, err)
			}
			if !slices.ContainsFunc(result.Parts, func(p swarm.Part) bool { return p.Cause == "crash in function" }) {
				t.Errorf("the finding is not among %d results", len(result.Parts))
			}
		})
	}
}
