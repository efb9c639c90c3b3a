package cluster

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

// After any event, the route cache agrees with an uncached Route.
func TestRouteCacheAgreesWithRoute(t *testing.T) {
	remembered := 0
	for seed := range uint64(10) {
		src := rand.New(rand.NewPCG(seed, 8))
		b := make([]byte, 4096)
		for i := range b {
			b[i] = byte(src.Uint32())
		}
		set := DefaultSettings(7000)
		set.NodeTimeout, set.AllowReadsWhenDown, set.RequireFullCoverage = 500, seed%2 == 0, seed%3 == 0
		n, err := New(Config{Rand: src, Now: testStart, Settings: set})
		if err != nil {
			t.Fatal(err)
		}
		n.SetRemember(true)
		if a, err := n.Do(testStart, AddSlotsRange{Ranges: []Range{{0, slot.Count - 1}}}); err != nil || a.Err() {
			t.Fatal(a, err)
		}
		r := &recipe{b: b, now: testStart, ids: puppetIDs(n)}
		for step := 0; len(r.b) > 0; step++ {
			r.last = n.lastLink
			ev := r.event()
			if a, ok := ev.(Admin); ok {
				if _, reset := a.Request.(Reset); reset {
					continue // nothing is served here for long after it
				}
			}
			mustStep(t, n, r.now, ev)
			if src.IntN(2) == 0 {
				n.Ready()
			}
			for range 8 {
				key := []byte(fmt.Sprint(src.IntN(50)))
				q := Query{Keys: [][]byte{key}, Write: src.IntN(2) == 0, ReadOnly: src.IntN(2) == 0, Asking: src.IntN(2) == 0}
				if n.Remembered(q) {
					remembered++
				}
				if got, want := n.Route(q), n.route(&q, key, slot.Of(key)); got != want {
					t.Fatalf("seed %d, step %d, %T: %+v goes %+v, want %+v", seed, step, ev, q, got, want)
				}
			}
		}
	}
	if remembered < 100 {
		t.Errorf("%d decisions were remembered: the test proves nothing", remembered)
	}
}
