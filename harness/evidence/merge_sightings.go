package evidence

import (
	"cmp"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// addUpSightings gives the results of each failure that shards have let pass as a sighting to pool, which is [Options].PoolSightings. Withheld failures
// cannot be told apart, so they count as one.
func addUpSightings(shards []*shard, pool func([]*outcome.Counts) bool) {
	byFailure := map[string][]*CaseEntry{}
	for _, sh := range shards {
		for i := range sh.counted {
			if c := &sh.counted[i]; c.Outcomes.Has(outcome.Sighted) {
				byFailure[c.sightedFailure()] = append(byFailure[c.sightedFailure()], c)
			}
		}
	}
	for _, cases := range byFailure {
		var counts []*outcome.Counts
		for _, c := range cases {
			counts = append(counts, &c.Outcomes)
		}
		if pool(counts) {
			for _, c := range cases {
				c.Verdict = verdict.Unknown
			}
		}
	}
}

// sightedFailure names the failure of a fuzzer's finding in the same way in every shard.
func (c *CaseEntry) sightedFailure() string {
	var key string
	if len(c.Differences) > 0 {
		key = c.Differences[0].Key
	}
	return cmp.Or(key, c.Case)
}
