// Package ratetest holds an engine to the error rates that docs/reference/verdicts.md states. It has fake servers in memory for the
// engines that need any.
//
// The judge's tests compute those rates. Here the builds fail at fixed intervals, so that an engine must get every ruling right, in
// whatever order it runs them. The long tests also sample builds that fail at random.
package ratetest

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
)

// Build is the race of one build. It is safe for concurrent use.
type Build struct {
	mu sync.Mutex
	// due counts the runs that fail before next decides.
	due  int
	next func() bool
	// ran is set by the first run.
	ran bool
}

// Fails reports whether the build fails in its next run.
func (b *Build) Fails() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ran = true
	if b.due > 0 {
		b.due--
		return true
	}
	return b.next()
}

// evenly spreads failures at a rate over the runs. The higher its phase, from 0 to 1, the sooner the first one comes.
func evenly(rate, phase float64) func() bool {
	return func() bool {
		before := phase
		phase += rate
		return int(phase) > int(before)
	}
}

func atRandom(rate float64, seed, stream int) func() bool {
	random := rand.New(rand.NewPCG(uint64(seed), uint64(stream)))
	return func() bool { return random.Float64() < rate }
}

// promises has the failure rates of two builds, and the least and the most share of trials in which the target may be blamed.
var promises = []struct{ reference, target, least, most float64 }{
	{0, 0.2, 0.9, 1}, {0, 0.05, 0.5, 1}, {0.2, 1, 0.95, 1}, {0.05, 0.05, 0, 0.005}, {0.2, 0.2, 0, 0.005}, {0.8, 0.8, 0, 0.005},
}

// longFactor scales the trials that a caller asks for to the thousands that can show a rate below 0.5 %.
const longFactor = 20

// unluckyStreak is how many failures in a row must not get a target blamed that then fails as often as the reference.
const unluckyStreak = 5

// engine reports whether the failure in the target's first run is ruled new.
type engine = func(t *testing.T, reference, target *Build) bool

// Check tries an engine with each pair of rates. trials is for the long tests, which print their rates with -v.
func Check(t *testing.T, trials int, blames engine) {
	t.Helper()
	phases := []float64{0.01, 0.5, 0.99}
	for _, p := range promises {
		for _, ofReference := range phases {
			for _, ofTarget := range phases {
				for _, streak := range []int{1, unluckyStreak} {
					name := fmt.Sprintf("rates %g and %g, phases %g and %g, streak %d", p.reference, p.target, ofReference, ofTarget, streak)
					t.Run(name, func(t *testing.T) {
						got := try(t, blames, evenly(p.reference, ofReference), &Build{due: streak, next: evenly(p.target, ofTarget)})
						if want := p.target > p.reference; got != want {
							t.Errorf("the target is blamed: %t, want %t", got, want)
						}
					})
				}
			}
		}
	}
	if longtest.Enabled() {
		sample(t, longFactor*trials, blames)
	}
}

func try(t *testing.T, blames engine, reference func() bool, target *Build) bool {
	t.Helper()
	blamed := blames(t, &Build{next: reference}, target)
	if !target.ran {
		t.Error("the target has never run")
	}
	return blamed
}

// sample measures the rates on builds that fail at random.
func sample(t *testing.T, trials int, blames engine) {
	t.Helper()
	for i, p := range promises {
		ran, blamed := 0, 0
		for n := range trials {
			completed := t.Run(fmt.Sprint(i, "-", n), func(t *testing.T) {
				ran++
				if try(t, blames, atRandom(p.reference, n, 2*i), &Build{due: 1, next: atRandom(p.target, n, 2*i+1)}) {
					blamed++
				}
			})
			if !completed {
				return
			}
		}
		t.Logf("reference %g, target %g: %d of %d new", p.reference, p.target, blamed, ran)
		if float64(blamed) < p.least*float64(ran) || float64(blamed) > p.most*float64(ran) {
			t.Errorf("want from %g to %g of them", p.least, p.most)
		}
	}
}
