package fuzzphase

import (
	"context"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
	"github.com/slotdiff/slotdiff/internal/harness/portion"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	// busEpisodes have about 25,000 packets each. Together they take less than a tenth of a gate's processor time.
	busEpisodes = 16
	// lanesPerCPU run in parallel with the cases. A lane mostly waits for a node's cron.
	lanesPerCPU = 2
)

var busFuzzer = fuzzer{name: "bus", results: overview.BusResults, check: checks.Packets, slowEpisode: 10 * time.Second, open: openBus}

func openBus(ctx, limited context.Context, p *phase, opts *campaign.Options) (_ series, err error) {
	s := p.Suite
	for _, d := range []oracle.Driver{s.Oracle, s.Target} {
		if !d.Capabilities().Has(oracle.CapMany | oracle.CapFresh) {
			return nil, campaign.UnsuitedError("its inputs may break " + d.Identity().Short() + ", which slotdiff cannot start anew")
		}
	}
	// Unsafe inputs make most builds hang and crash. In the register of the run, that would excuse or withhold a new failure in a case.
	own, env := register.New(), fuzzing.EnvOf(s)
	env.Oracle, env.Target, env.Unrecorded = own.Reference.Watch(register.Unwatched(s.Oracle)), own.Target.Watch(register.Unwatched(s.Target)), true
	if env.Quirks, err = quirks.Load(); err != nil {
		return nil, err
	}
	t := &opts.Triage
	t.Oracle, t.Target, t.Probed, t.Quirks = env.Oracle, env.Target, env.Probed(), env.Quirks
	held, err := env.Without(s.Baseline.Lists(), s.Target.Identity())
	if err != nil {
		return nil, err
	}
	lanes := bus.DefaultLanes
	if !p.followsCases() {
		lanes = min(lanes, lanesPerCPU*resources.CPUs())
	}
	engine, err := bus.Open(portion.Among(ctx, p.Episodes), env, lanes)
	if err != nil {
		return nil, err
	}
	for _, line := range held {
		p.Out.Note("fuzz bus: " + line)
	}
	for _, line := range engine.Notes() {
		p.leaveOut("fuzz bus: " + line + ".")
	}
	return &busSeries{engine: engine, gate: limited, seed: p.Cases.Seed, first: p.First(), reference: s.Oracle, ended: map[uint64]bool{}}, nil
}

// busSeries numbers the episodes of fuzz bus.
type busSeries struct {
	engine *bus.Engine
	// gate ends when the gate is stopped.
	gate        context.Context
	seed, first uint64
	// reference is the driver of the cases.
	reference oracle.Driver

	mu sync.Mutex
	// ended has the episodes that have run to their end. Their findings may still be in triage.
	ended map[uint64]bool
}

func (s *busSeries) Name() string { return s.engine.Name() }

func (s *busSeries) Close() error { return s.engine.Close() }

func (*busSeries) CountsSeeds() {}

// Rest has nothing to do: the few servers of the lanes cost little until the engine is closed.
func (*busSeries) Rest() {}

func (s *busSeries) Episode(ctx context.Context, n uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Collect(ctx, s, n, nil)
}

// Begin implements [campaign.Overlapping].
func (s *busSeries) Begin(ctx context.Context, ep campaign.Episode) func() (campaign.Stats, error) {
	n := ep.Seed
	ep.CampaignSeed, ep.Index, ep.Seed = s.seed, n, campaign.EpisodeSeed(s.seed, n)
	wait := s.engine.Begin(ctx, ep)
	return func() (campaign.Stats, error) {
		stats, err := wait()
		if err == nil && s.gate.Err() == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.ended[n] = true
		}
		return stats, err
	}
}

func (s *busSeries) Progress() (ran, pending int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ended), 0
}

// review takes back the episodes whose trials were cut short, and keeps private what the reference has shown in a case.
func (s *busSeries) review(findings []*triage.Group) {
	for _, g := range findings {
		g.ReferenceFailed = g.ReferenceFailed || g.Signature != "" && register.BuildOf(s.reference).Has(g.Signature)
		if g.OutOfTime {
			delete(s.ended, s.first+uint64(max(0, g.Episode)))
		}
	}
}

func (s *busSeries) Next() uint64 {
	n := s.first
	for s.ended[n] {
		n++
	}
	return n
}
