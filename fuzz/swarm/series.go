package swarm

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// Series is the engine of a gate. Its campaign's seeds count from zero, and are positions in the episodes that the run has to do.
//
// Invariant: an episode follows from the gate's seed and its own number, and mismatches reach triage in that order.
type Series struct {
	*Engine
	// gate ends when the gate is stopped. Triage then cuts its work short, and the affected episodes do not count as finished.
	gate context.Context
	seed uint64
	// numberAt returns the number of the episode at a position.
	numberAt func(position uint64) uint64

	mu       sync.Mutex
	episodes map[uint64]*progress
}

// progress tracks one episode.
type progress struct {
	// examined is closed once triage has finished with the mismatches up to this episode.
	examined chan struct{}
	// open counts the episode's unfinished work: its run and its candidates.
	open atomic.Int32
}

// Series returns the episodes of a seed that numberAt names.
func (e *Engine) Series(gate context.Context, seed uint64, numberAt func(position uint64) uint64) *Series {
	s := &Series{Engine: e, gate: gate, seed: seed, numberAt: numberAt, episodes: map[uint64]*progress{}}
	close(s.progressOf(beforeFirst).examined)
	return s
}

// beforeFirst is the position before zero.
const beforeFirst = math.MaxUint64

// CountsSeeds implements [campaign.Counting].
func (*Series) CountsSeeds() {}

func (s *Series) progressOf(n uint64) *progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.episodes[n] == nil {
		s.episodes[n] = &progress{examined: make(chan struct{})}
		s.episodes[n].open.Store(1)
	}
	return s.episodes[n]
}

// HasVerdict reports whether the episode at a position has run, and triage has finished with it.
func (s *Series) HasVerdict(position uint64) bool { return s.progressOf(position).open.Load() == 0 }

// seedOf returns the seed of episode n. Its remainder modulo [draw.Period] counts up with n, as [campaign.Rotating] requires.
func (s *Series) seedOf(n uint64) uint64 {
	seed := campaign.EpisodeSeed(s.seed, n)
	return seed - seed%draw.Period + (s.seed+n)%draw.Period
}

// Episode implements [campaign.Engine].
func (s *Series) Episode(ctx context.Context, position uint64) (campaign.Stats, []triage.Candidate, error) {
	n, earlier, own := s.numberAt(position), s.progressOf(position-1), s.progressOf(position)
	passOn := sync.OnceFunc(func() {
		<-earlier.examined
		close(own.examined)
	})
	if !s.menu.Clocks.IsVirtual(s.seedOf(n)) { // it takes seconds, and has no mismatch
		go passOn()
	}
	stats, found, err := s.Engine.Episode(ctx, s.seedOf(n))
	finish := func() {
		if s.gate.Err() == nil && err == nil {
			own.open.Add(-1)
		}
	}
	defer finish()
	for _, c := range found {
		switch { // a subject is from the probe, which every part of a gate repeats
		case c.Mismatch != nil:
			own.open.Add(1)
			c.Mismatch.Done = inTurn(c.Mismatch.Done, finish, passOn)
		case c.Failure != nil:
			own.open.Add(1)
			c.Failure.Done = inTurn(c.Failure.Done, finish)
		}
	}
	if slices.ContainsFunc(found, func(c triage.Candidate) bool { return c.Mismatch != nil }) {
		triage.AwaitTurn(ctx, earlier.examined)
	} else {
		go passOn()
	}
	return stats, found, err
}

func inTurn(calls ...func()) func() {
	return func() {
		for _, call := range calls {
			call()
		}
	}
}
