package evidence

import (
	"cmp"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// addUpSightings makes a failure unconfirmed if each shard has let it pass as a sighting, but together they have met it too often. Withheld failures
// cannot be told apart, so they count as one.
func addUpSightings(shards []*shard) {
	byFailure := map[string][]*CaseEntry{}
	for _, sh := range shards {
		for i := range sh.counted {
			if c := &sh.counted[i]; c.Outcomes.Has(outcome.Sighted) {
				byFailure[c.sightedFailure()] = append(byFailure[c.sightedFailure()], c)
			}
		}
	}
	for _, cases := range byFailure {
		sightings := 0
		for _, c := range cases {
			sightings += judge.Sightings(c.Outcomes.Steps, c.Outcomes.Facts)
		}
		if !judge.TooOftenSighted(sightings) {
			continue
		}
		for _, c := range cases {
			c.Verdict = verdict.Unknown
			c.Outcomes.Steps = judge.Unconfirm(c.Outcomes.Steps)
			c.Outcomes.Facts = judge.Unconfirm(c.Outcomes.Facts)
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
