package fuzzphase

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// oneEpisode is a series whose only episode calls a function.
type oneEpisode struct {
	run   func(context.Context)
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
	return campaign.Stats{Commands: 1}, nil, nil
}

func planOf(f fuzzer, run func(context.Context)) Plan {
	f.open = func(_, _ context.Context, _ *phase, _ *campaign.Options) (series, error) {
		return &oneEpisode{run: run}, nil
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
