// Package ratetest holds an engine to the error rates that docs/reference/verdicts.md states. It has fake servers in memory for the
// engines that need any.
package ratetest

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/longtest"
)

// Build is the race of one build. It is safe for concurrent use.
type Build struct {
	mu     sync.Mutex
	random *rand.Rand
	rate   float64
	// due is set until the target has failed for the first time.
	due bool
}

// Fails reports whether the build fails in its next run.
func (b *Build) Fails() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	fails := b.due || b.random.Float64() < b.rate
	b.due = false
	return fails
}

// longFactor is how many times more trials the long tests have.
const longFactor = 20

// Check calls blames so many times for each pair of rates. The target fails in its first run, and blames reports whether the engine has
// ruled that failure new. With -v, the rates are printed.
func Check(t *testing.T, trials int, blames func(t *testing.T, reference, target *Build) bool) {
	t.Helper()
	if longtest.Enabled() {
		trials *= longFactor
	}
	for i, row := range []struct{ reference, target, least, most float64 }{
		{0, 0.2, 0.9, 1}, {0, 0.05, 0.5, 1}, {0.2, 1, 0.95, 1}, {0.05, 0.05, 0, 0.005}, {0.2, 0.2, 0, 0.005}, {0.8, 0.8, 0, 0.005},
	} {
		ran, blamed := 0, 0
		for n := range trials {
			random := func(side int) *rand.Rand { return rand.New(rand.NewPCG(uint64(n), uint64(2*i+side))) }
			completed := t.Run(fmt.Sprint(i, "-", n), func(t *testing.T) {
				ran++
				racy := &Build{random: random(1), rate: row.target, due: true}
				if blames(t, &Build{random: random(0), rate: row.reference}, racy) {
					blamed++
				}
				if racy.due {
					t.Error("the target has never run")
				}
			})
			if !completed {
				return
			}
		}
		t.Logf("reference %g, target %g: %d of %d new", row.reference, row.target, blamed, ran)
		if float64(blamed) < row.least*float64(ran) || float64(blamed) > row.most*float64(ran) {
			t.Errorf("want from %g to %g of them", row.least, row.most)
		}
	}
}
