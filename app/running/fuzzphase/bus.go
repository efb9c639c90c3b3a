package fuzzphase

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	// busEpisodes is the number of bus episodes in a gate. Each has about 25,000 packets, and together they take less than a tenth of the gate's
	// processor time.
	busEpisodes = 16
	// lanesPerCPU limits the lanes of the bus fuzzer while the cases run too. A lane is one node of each side, on which episodes run one after
	// another. The limit can exceed 1 because a lane mostly waits for a node's cron.
	lanesPerCPU = 2
)

var busFuzzer = fuzzer{name: "bus", results: overview.BusResults, slowEpisode: 10 * time.Second, open: openBus}

func openBus(ctx, limited context.Context, p *phase, opts *campaign.Options) (_ series, err error) {
	s := p.Suite
	for _, d := range []oracle.Driver{s.Oracle, s.Target} {
		if !d.Capabilities().Has(oracle.CapMany | oracle.CapFresh) {
			return nil, campaign.UnsuitedError("its inputs may break " + d.Identity().Short() + ", which slotdiff cannot start anew")
		}
	}
	// The bus fuzzer gets its own register (the record of all crashes and hangs), because its unsafe inputs make most builds hang and crash. In the
	// register of the run, those failures would excuse a new failure in a case, or keep it out of the public output.
	own, env := cmp.Or(p.Apart, register.New()), fuzzing.EnvOf(s)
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
	env.GateEpisodes = p.Episodes
	engine, err := bus.Open(ctx, env, lanes)
	if err != nil {
		return nil, err
	}
	for _, line := range held {
		p.Out.Note("fuzz bus: " + line)
	}
	for _, line := range engine.Notes() {
		p.leaveOut("fuzz bus: " + line + ".")
	}
	return &busSeries{engine: engine, gate: limited, seed: p.Cases.Seed, numberAt: p.numberAt, reference: s.Oracle, ended: map[uint64]bool{}}, nil
}

// busSeries adapts the engine of fuzz bus to a gate, which identifies each episode by a number instead of a seed.
type busSeries struct {
	engine *bus.Engine
	// gate is a context that ends when the run is stopped, for example by --max-time.
	gate context.Context
	seed uint64
	// numberAt is [Plan.numberAt].
	numberAt func(position uint64) uint64
	// reference is the driver on which the cases run the reference. The run's register of failures watches that driver, and so knows how the
	// reference has failed in cases.
	reference oracle.Driver

	mu sync.Mutex
	// ended has the positions of the episodes that have run to their end. Their findings may still be in triage.
	ended map[uint64]bool
}

func (s *busSeries) Name() string { return s.engine.Name() }

func (s *busSeries) Close() error { return s.engine.Close() }

func (*busSeries) CountsSeeds() {}

// Rest implements series, and stops nothing: the bus fuzzer has few servers, which cost little while they wait for the engine to be closed.
func (*busSeries) Rest() {}

func (s *busSeries) Episode(ctx context.Context, position uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Collect(ctx, s, position, nil)
}

// Begin starts the episode whose position is ep.Seed, and returns a function that waits for its end. It implements [campaign.Overlapping].
func (s *busSeries) Begin(ctx context.Context, ep campaign.Episode) func() (campaign.Stats, error) {
	position, n := ep.Seed, s.numberAt(ep.Seed)
	ep.CampaignSeed, ep.Index, ep.Seed = s.seed, n, campaign.EpisodeSeed(s.seed, n)
	wait := s.engine.Begin(ctx, ep)
	return func() (campaign.Stats, error) {
		stats, err := wait()
		if err == nil && s.gate.Err() == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.ended[position] = true
		}
		return stats, err
	}
}

func (s *busSeries) Progress() (ran, pending int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ended), 0
}

// review marks an episode as unfinished if the trial of one of its findings ran out of time. It also marks a finding as a failure of the reference if
// the reference has failed in the same way in a case, so that the finding stays out of public output.
func (s *busSeries) review(findings []*triage.Finding) {
	for _, g := range findings {
		g.ReferenceFailed = g.ReferenceFailed || g.Signature != "" && register.BuildOf(s.reference).Has(g.Signature)
		if g.OutOfTime {
			delete(s.ended, uint64(max(0, g.Episode)))
		}
	}
}

func (s *busSeries) HasVerdict(position uint64) bool { return s.ended[position] }
