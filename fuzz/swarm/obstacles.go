package swarm

import (
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
)

// A server may have so many old crashes and hangs that few episodes get to their checks, and reducing each to its trigger would take longer
// than a campaign. This file guesses the triggers instead, from the requests that were open. It excuses nothing: it only thins later traces.

const (
	// Traces are thinned once inherited failures have ended leastObstacles episodes, and one in obstacleShare. Redis and Valkey stay below that.
	leastObstacles = 3
	obstacleShare  = 6
	// blameWeight is how many complete episodes with a feature make up for one that has ended at it. A suspect is thus still in an eighth
	// of its traces, and one that was only in the same pipeline soon returns.
	blameWeight = 7
	// thinningStream keeps the random source apart from the others of a seed.
	thinningStream = 0x7468696e // "thin"
)

// obstacles has what the episodes so far say about each feature. The zero value is ready to use, and it is safe for concurrent use.
type obstacles struct {
	mu sync.Mutex
	// complete counts the episodes that got through their checks, and ended those that an inherited failure has kept from it.
	complete, ended int
	// passed and blamed count the same by feature, from its first blame on.
	passed, blamed map[string]int
}

// abound reports whether traces are thinned.
func (o *obstacles) abound() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ended >= leastObstacles && obstacleShare*o.ended >= o.ended+o.complete
}

// pass notes a complete episode.
func (o *obstacles) pass(features map[string]bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.complete++
	for f := range o.blamed {
		if features[f] {
			o.passed[f]++
		}
	}
}

// blame notes an episode that an inherited failure has ended.
func (o *obstacles) blame(suspects []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.blamed == nil {
		o.passed, o.blamed = map[string]int{}, map[string]int{}
	}
	o.ended++
	for _, f := range slices.Compact(slices.Sorted(slices.Values(suspects))) {
		o.blamed[f]++
	}
}

// draw returns the features that the trace of a seed is to lack.
func (o *obstacles) draw(seed uint64) []string {
	if !o.abound() {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	r := rand.New(rand.NewPCG(seed, thinningStream))
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.blamed)), func(f string) bool {
		credit := 1 + o.passed[f]
		return r.IntN(credit+blameWeight*o.blamed[f]) < credit
	})
}

// thin leaves suspects out of a trace, and adds the steps to those that are held.
func (e *Engine) thin(t *trace.Trace, seed uint64, held map[string]uint64) (*trace.Trace, map[string]uint64) {
	suspects := e.obstacles.draw(seed)
	if len(suspects) == 0 {
		return t, held
	}
	out := e.traits.without(t, suspects...)
	return out, map[string]uint64{heldAs: held[heldAs] + uint64(len(t.Steps)-len(out.Steps))}
}

// suspectsOf returns the features of the requests at which a run has ended. A client that gets no reply may be stuck behind its last one.
func (e *Engine) suspectsOf(s sighting) (features []string) {
	steps := slices.Clone((&reducer{best: s}).failingSteps())
	for _, c := range s.Clients {
		for _, n := range []int{c.Answered, c.Waiting} {
			if n > 0 && n <= len(s.Trace.Steps) && s.Trace.Steps[n-1].Actor() == actorName.FindString(s.Detail) {
				steps = append(steps, s.Trace.Steps[n-1])
			}
		}
	}
	for i := range steps {
		features = append(features, e.traits.withClasses(&steps[i])...)
	}
	return features
}
