package suite

import (
	"cmp"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// LongestFirst returns the indexes of the cases, ordered by deadline and then by [Waits], both descending. The sort is stable.
func LongestFirst(cases []*scenario.Case) []int {
	order, waits := make([]int, len(cases)), make([]time.Duration, len(cases))
	for i, c := range cases {
		order[i], waits[i] = i, Waits(c)
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(cases[b].Deadline(), cases[a].Deadline()), cmp.Compare(waits[b], waits[a]))
	})
	return order
}

// writableDelay is how long a master stays down after it starts (CLUSTER_WRITABLE_DELAY in cluster_legacy.c).
const writableDelay = 2 * time.Second

// Waits estimates how long a case waits for timers: its holds, and the first time that its cluster comes up.
func Waits(c *scenario.Case) (d time.Duration) {
	up := time.Duration(0)
	for _, st := range c.Steps() {
		switch {
		case st.Actor == "hold", slices.Contains(st.Expect, "nothing"):
			for _, w := range st.Words {
				if key, value, ok := w.KeyValue(); ok && (key == "for" || key == "within") {
					if long, err := time.ParseDuration(value.String()); err == nil {
						d += long
					}
				}
			}
		case slices.Contains(st.Expect, "cluster_state:ok"):
			up = writableDelay
		}
	}
	return d + up
}
