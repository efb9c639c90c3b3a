// Package swarmphase runs the episodes of fuzz swarm in a gate of two builds, during its cases or after them.
//
// Invariant: the episodes are numbered, and each shard has a range of them. A run that is stopped says where, so that the next one can go on.
package swarmphase

import (
	"cmp"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

const (
	// DefaultEpisodes is enough to meet, in 98 of 100 runs, a regression that one episode in a hundred shows.
	DefaultEpisodes = 400
	// slowEpisode and leastSearch estimate the search of a server that hangs in most episodes. Redis needs a fraction of that on a busy machine.
	slowEpisode = 2 * time.Second
	leastSearch = 2 * time.Minute
)

// Plan says which episodes a run has. The zero value has none.
type Plan struct {
	// Episodes is their number over all shards. It is zero if the search goes by Duration instead.
	Episodes uint64
	Duration time.Duration
	Shard    campaign.Shard
	// Asked is set if the user has given either.
	Asked bool
	// AllCases is set if the run, with its other shards, has all cases.
	AllCases bool
	// Resume is the first episode that an earlier run has left.
	Resume uint64
}

// startOf returns the first episode of a shard. Neighboring episodes in real time share their clusters, so a shard gets a range.
func (p Plan) startOf(shard uint64) uint64 {
	shards := max(1, p.Shard.Count)
	return shard*(p.Episodes/shards) + min(shard, p.Episodes%shards)
}

func (p Plan) end() uint64 { return p.startOf(p.Shard.Index + 1) }

// First returns the number of the run's first episode.
func (p Plan) First() uint64 { return min(max(p.startOf(p.Shard.Index), p.Resume), p.end()) }

// Share returns how many it has.
func (p Plan) Share() uint64 { return p.end() - p.First() }

// Searches reports whether it has any.
func (p Plan) Searches() bool { return p.Share() > 0 || p.Duration > 0 }

// searchTime is how long the search may well take, not counting its trials. It limits only a search by Duration.
func (p Plan) searchTime() time.Duration {
	return cmp.Or(p.Duration, max(leastSearch, time.Duration(p.Share())*slowEpisode))
}

// prefix begins the names of its results. Each part of a gate has its own, because a merge keeps only one result of a name.
func (p Plan) prefix() string {
	prefix := "swarm/"
	if p.Shard.Index > 0 {
		prefix += fmt.Sprintf("shard%d/", p.Shard.Index+1)
	}
	if p.First() > p.startOf(p.Shard.Index) {
		prefix += fmt.Sprintf("from%d/", p.First())
	}
	return prefix
}
