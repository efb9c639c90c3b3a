// Package fuzzphase runs the episodes of fuzz swarm and of fuzz bus in a gate of two builds, during its cases or after them.
//
// Invariant: the episodes are numbered, and each shard has a range of them. A run that is stopped says where, so that the next one can go on.
package fuzzphase

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/internal/harness/overview"
)

// leastSearch goes with [fuzzer].slowEpisode.
const leastSearch = 2 * time.Minute

// fuzzer is what distinguishes the phases.
type fuzzer struct {
	// name is the word after "slotdiff fuzz", and results begins the names of its results.
	name, results string
	// check is what an old baseline predates.
	check checks.Set
	// slowEpisode estimates the search of a server that hangs in most episodes. Redis needs a fraction of that on a busy machine.
	slowEpisode time.Duration
	// open returns a [campaign.UnsuitedError] for servers that the fuzzer cannot test. It completes opts. limited also ends with --max-time.
	open func(ctx, limited context.Context, p *phase, opts *campaign.Options) (series, error)
}

// Plans says which episodes a run has. The zero value has none.
type Plans struct{ Swarm, Bus Plan }

// DefaultPlans returns those of a complete gate.
func DefaultPlans() Plans {
	return Plans{Plan{fuzzer: swarmFuzzer, Episodes: swarmEpisodes}, Plan{fuzzer: busFuzzer, Episodes: busEpisodes}}
}

// Resume leaves out the episodes that an earlier run has finished.
func (p *Plans) Resume(earlier *evidence.Summary) {
	p.Swarm.isRest, p.Bus.isRest = true, true
	if earlier.Episodes != nil {
		p.Swarm.resume = earlier.Episodes.Next
	}
	if earlier.BusEpisodes != nil {
		p.Bus.resume = earlier.BusEpisodes.Next
	}
}

// HasLeftEpisodes reports whether a run has not got to the end of its share.
func HasLeftEpisodes(sum *evidence.Summary) bool {
	return sum.Episodes.Shortfall() != "" || sum.BusEpisodes.Shortfall() != ""
}

// Plan has the episodes of one fuzzer.
type Plan struct {
	fuzzer
	// Episodes is their number over all shards. It is zero if the search goes by Duration instead.
	Episodes uint64
	Duration time.Duration
	Shard    campaign.Shard
	// Asked is set if the user has given either.
	Asked bool
	// AllCases is set if the run, with its other shards, has all cases.
	AllCases bool
	// isRest is set if the run continues an earlier one, and resume is the first episode which that run has left.
	isRest bool
	resume uint64
}

// Name is the word after "slotdiff fuzz".
func (p Plan) Name() string { return p.name }

// startOf returns the first episode of a shard. Neighboring episodes in real time share their clusters, so a shard gets a range.
func (p Plan) startOf(shard uint64) uint64 {
	shards := max(1, p.Shard.Count)
	return shard*(p.Episodes/shards) + min(shard, p.Episodes%shards)
}

func (p Plan) end() uint64 { return p.startOf(p.Shard.Index + 1) }

// First returns the number of the run's first episode.
func (p Plan) First() uint64 { return min(max(p.startOf(p.Shard.Index), p.resume), p.end()) }

// Share returns how many it has.
func (p Plan) Share() uint64 { return p.end() - p.First() }

// Searches reports whether it has any.
func (p Plan) Searches() bool { return p.Share() > 0 || p.Duration > 0 }

// Runs also considers the baseline, whose age turns a phase off unless the user has asked for it.
func (p Plan) Runs(s *gate.Suite) bool {
	return p.Searches() && (p.Asked || !s.Baseline.Predates().Has(p.check))
}

// Planned returns the episodes of a run before the first has begun, or nil if the run has no number of them.
func (p Plan) Planned(s *gate.Suite) *overview.Episodes {
	finishedEarlier := p.resume > 0 && p.resume == p.end() // the rest of this run must know that too
	if !finishedEarlier && (!p.Runs(s) || p.Duration > 0) {
		return nil
	}
	episodes := &overview.Episodes{First: p.First(), Next: p.First(), End: p.end()}
	if p.check != checks.Swarm {
		episodes.Fuzzer = p.name
	}
	return episodes
}

// searchTime is how long the search may well take, not counting its trials. It limits only a search by Duration.
func (p Plan) searchTime() time.Duration {
	return cmp.Or(p.Duration, max(leastSearch, time.Duration(p.Share())*p.slowEpisode))
}

// prefix begins the names of its results. Each part of a gate has its own, because a merge keeps only one result of a name.
func (p Plan) prefix() string {
	prefix := p.results
	if p.Shard.Index > 0 {
		prefix += fmt.Sprintf("shard%d/", p.Shard.Index+1)
	}
	if p.First() > p.startOf(p.Shard.Index) {
		prefix += fmt.Sprintf("from%d/", p.First())
	}
	return prefix
}
