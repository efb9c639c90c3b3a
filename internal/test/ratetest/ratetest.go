// Package ratetest holds an engine to the error rates that docs/reference/verdicts.md states. The engine's test supplies the fake servers.
package ratetest

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/fuzz/fuzztest"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/register"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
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

// Driver returns fake servers, some of which crash on a command with a memory error.
func (b *Build) Driver(command string) oracle.Driver {
	return register.New().Target.Watch(fuzztest.StartWith(faketest.New(nil), func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		d := faketest.New(nil)
		if spec.Files == nil && b.Fails() { // one with files only proves a nodes.conf
			d.Answers = map[string]string{command: "segv"}
		}
		var err error
		select {
		case spec.Port = <-idle:
		default:
			if spec.Port, err = oracle.AcquirePort(); err != nil {
				return nil, err
			}
		}
		n, err := d.Start(ctx, spec)
		return node{n, sync.OnceFunc(func() { idle <- spec.Port })}, err
	}))
}

// idle has the ports of stopped servers. Nothing dials a fake one, and the usual quarantine would use up the machine's ports.
var idle = make(chan *oracle.Port, oracle.PortMax-oracle.PortMin+1)

type node struct {
	oracle.Node
	release func()
}

func (n node) Stop() error {
	defer n.release()
	return n.Node.Stop()
}

// atOnce is how many trials run at the same time. Some engines wait for a late crash.
const atOnce = 10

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
		var blamed atomic.Int32
		judge.Repeat(t.Context(), trials, atOnce, func(n int) bool {
			random := func(side int) *rand.Rand { return rand.New(rand.NewPCG(uint64(n), uint64(2*i+side))) }
			return t.Run(fmt.Sprint(i, "-", n), func(t *testing.T) {
				if blames(t, &Build{random: random(0), rate: row.reference}, &Build{random: random(1), rate: row.target, due: true}) {
					blamed.Add(1)
				}
			})
		})
		n := int(blamed.Load())
		t.Logf("reference %g, target %g: %d of %d new", row.reference, row.target, n, trials)
		if n < int(row.least*float64(trials)) || n > int(math.Ceil(row.most*float64(trials))) {
			t.Errorf("want from %g to %g of them, in whole trials", row.least, row.most)
		}
	}
}
