package judge

import "github.com/slotdiff/slotdiff/harness/verdict/outcome"

// This file rules on the sightings of one failure in several shards, each of which has let it pass.

// maxSightings is how often the target may show a failure that rarely reproduces, and still pass, in all shards together. Each occurrence gives the
// reference dozens of reruns, so a race that both builds have would by then have shown on the reference too.
const maxSightings = 2

// TooOftenSighted reports whether a failure that the reference has never had is unconfirmed after so many sightings.
func TooOftenSighted(sightings int) bool { return sightings > maxSightings }

// PoolSightings takes the counts of one failure in several shards. If together they have too many sightings, it makes all of those unconfirmed, and
// returns true.
func PoolSightings(shards []*outcome.Counts) (unconfirmed bool) {
	sightings := 0
	for _, c := range shards {
		sightings += c.Steps[outcome.Sighted] + c.Facts[outcome.Sighted]
	}
	if !TooOftenSighted(sightings) {
		return false
	}
	for _, c := range shards {
		c.Steps = unconfirm(c.Steps)
		c.Facts = unconfirm(c.Facts)
	}
	return true
}

// unconfirm returns a copy of a tally in which the sightings are unconfirmed.
func unconfirm(t outcome.Tally) (revised outcome.Tally) {
	for o, n := range t {
		if o == outcome.Sighted {
			o = outcome.Unconfirmed
		}
		revised.Add(o, n)
	}
	return revised
}
