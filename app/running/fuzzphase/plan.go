// Package fuzzphase runs the episodes of fuzz swarm and of fuzz bus in a gate, during its cases or after them.
//
// Invariant: the episodes are numbered, and each shard has a range of them. A run that is stopped says which it has finished, so that the next one does the others.
//
// Limit: with a limit of fewer than 16,384 open files, the bus waits for the swarm and its trials.
package fuzzphase

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
)

// leastSearch is the shortest time that a search is estimated to take. Above it, the estimate is the number of episodes times [fuzzer].slowEpisode.
const leastSearch = 2 * time.Minute

// fuzzer has what differs between fuzz swarm and fuzz bus in a gate.
type fuzzer struct {
	// name is the word after "slotdiff fuzz". results is the prefix of the names of the fuzzer's results.
	name, results string
	// slowEpisode estimates the time per episode for a server that hangs in most episodes. Redis needs a fraction of that time, even on a busy
	// machine.
	slowEpisode time.Duration
	// open makes the engine, and completes opts. It returns a [campaign.UnsuitedError] for servers that the fuzzer cannot test. limited is like ctx,
	// but also ends at --max-time.
	open func(ctx, limited context.Context, p *phase, opts *campaign.Options) (series, error)
}

// Plans says which episodes a run has. The zero value has none.
type Plans struct{ Swarm, Bus Plan }

// DefaultPlans returns the plans of a complete gate.
func DefaultPlans() Plans {
	return Plans{Plan{fuzzer: swarmFuzzer, Episodes: swarmEpisodes}, Plan{fuzzer: busFuzzer, Episodes: busEpisodes}}
}

// Resume leaves out the episodes that an earlier run has finished.
func (p *Plans) Resume(earlier *evidence.Summary) {
	p.Swarm.isRest, p.Bus.isRest = true, true
	if earlier.Episodes != nil {
		p.Swarm.resume, p.Swarm.finished = earlier.Episodes.Next, earlier.Episodes.Later
	}
	if earlier.BusEpisodes != nil {
		p.Bus.resume, p.Bus.finished = earlier.BusEpisodes.Next, earlier.BusEpisodes.Later
	}
}

// HasLeftEpisodes reports whether a run has stopped before the last episode that was planned for it.
func HasLeftEpisodes(sum *evidence.Summary) bool {
	return sum.Episodes.Shortfall() != "" || sum.BusEpisodes.Shortfall() != ""
}

// Plan has the episodes of one fuzzer.
type Plan struct {
	fuzzer
	// Episodes is the number of episodes in all shards together. It is zero if the search runs for Duration instead.
	Episodes uint64
	Duration time.Duration
	Shard    campaign.Shard
	// AllCases is set if the run, with its other shards, has all cases.
	AllCases bool
	// isRest is set if the run continues an earlier run. resume is then the first episode that the earlier run did not finish, and finished has
	// the later ones that it did.
	isRest   bool
	resume   uint64
	finished []uint64
}

// Name returns the fuzzer's name, such as "swarm": the word after "slotdiff fuzz".
func (p Plan) Name() string { return p.name }

// startOf returns the number of a shard's first episode. Each shard gets a range of consecutive episodes, because in real time neighboring episodes
// share their clusters.
func (p Plan) startOf(shard uint64) uint64 {
	shards := max(1, p.Shard.Count)
	return shard*(p.Episodes/shards) + min(shard, p.Episodes%shards)
}

func (p Plan) end() uint64 { return p.startOf(p.Shard.Index + 1) }

// First returns the number of the run's first episode.
func (p Plan) First() uint64 { return min(max(p.startOf(p.Shard.Index), p.resume), p.end()) }

// numberAt returns the number of the episode that this run does at a position, which counts from zero.
func (p Plan) numberAt(position uint64) uint64 {
	n := p.First() + position
	for _, skipped := range p.finished {
		if p.First() <= skipped && skipped <= n {
			n++
		}
	}
	return n
}

// takenOver returns the episodes in the run's range that an earlier run has finished.
func (p Plan) takenOver() []uint64 {
	return slices.DeleteFunc(slices.Clone(p.finished), func(n uint64) bool { return n < p.First() || n >= p.end() })
}

// Share returns the number of episodes that this run has to do.
func (p Plan) Share() uint64 { return p.end() - p.First() - uint64(len(p.takenOver())) }

// Searches reports whether this run has any episodes to do, by number or by duration.
func (p Plan) Searches() bool { return p.Share() > 0 || p.Duration > 0 }

// Planned returns the range of episodes that the run is going to do, with none done yet. It returns nil if the search is off, or runs for a
// duration instead of a number of episodes.
func (p Plan) Planned() *overview.Episodes {
	finishedEarlier := p.resume > 0 && p.resume == p.end() // keep the range, so that a run that continues this one sees it finished
	if !finishedEarlier && (!p.Searches() || p.Duration > 0) {
		return nil
	}
	episodes := &overview.Episodes{First: p.First(), Next: p.First(), End: p.end(), TakenOver: p.takenOver()}
	for _, n := range episodes.TakenOver {
		episodes.Finish(n)
	}
	if p.results != overview.SwarmResults {
		episodes.Fuzzer = p.name
	}
	return episodes
}

// searchTime estimates how long a slow search takes, not counting its trials. The result is a limit only for a search by Duration.
func (p Plan) searchTime() time.Duration {
	return cmp.Or(p.Duration, max(leastSearch, time.Duration(p.Share())*p.slowEpisode))
}

// prefix returns the start of the names of the search's results. Each shard and each continued run has its own prefix, such as one that ends in
// "shard2/from150/", because a merge keeps only one result per name.
func (p Plan) prefix() string {
	prefix := p.results
	if p.Shard.Index > 0 {
		prefix += fmt.Sprintf("shard%d/", p.Shard.Index+1)
	}
	if p.First() > p.startOf(p.Shard.Index) {
		prefix += fmt.Sprintf("from%d/", p.First())
	}
	if n := len(p.takenOver()); n > 0 {
		prefix += fmt.Sprintf("without%d/", n)
	}
	return prefix
}
