//go:build linux && slow

package virtual

import (
	"strconv"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
)

// A server orders clients with equal timeouts by their addresses. If nearly all seeds give one order, a build with another heap looks changed.
func TestSeedOrdersClientsThatReuseFreedBlocks(t *testing.T) {
	const seeds, clients, leastOfEachOrder = 96, 6, 16
	d := toy(t, "-rdynamic")
	for _, size := range []string{"616", "1000"} {
		var descents [clients - 1]int
		for seed := range uint64(seeds) {
			w := must(New(t.Context(), configOf(t, seed)))
			n := must(w.Start(d, oracle.NodeSpec{Name: "a"}))
			send(n, "-"+size)
			w.Sleep(0)
			var addresses [clients]uint64
			for i := range addresses {
				reply := send(n, "+"+size)
				w.Sleep(0)
				addresses[i] = must(strconv.ParseUint(*reply, 10, 64))
			}
			w.Close()
			for i := range descents {
				if addresses[i+1] < addresses[i] {
					descents[i]++
				}
			}
		}
		for i, n := range descents {
			if min(n, seeds-n) < leastOfEachOrder {
				t.Errorf("size %s: client %d lies below the one before it under %d of %d seeds", size, i+1, n, seeds)
			}
		}
	}
}
