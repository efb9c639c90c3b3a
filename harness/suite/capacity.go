package suite

import (
	"context"
	"fmt"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// Drivers start the servers of a suite.
type Drivers struct {
	Oracle oracle.Driver // nil if the recording is the oracle
	Target oracle.Driver // nil while cases are recorded
}

// capacities hands out the nodes of the drivers that have a fixed number of them (oracle.Limited). A case takes all of its nodes before it
// begins, so cases cannot deadlock.
type capacities struct {
	drivers Drivers
	free    map[oracle.Limited]*semaphore.Weighted
}

func newCapacities(d Drivers) capacities {
	all := capacities{d, map[oracle.Limited]*semaphore.Weighted{}}
	for _, l := range d.limited() {
		all.free[l] = semaphore.NewWeighted(int64(l.Limit()))
	}
	return all
}

// take waits until a case has all of its nodes, and returns the function that releases them. A case that needs more than there are takes
// none, because it will be skipped.
func (all capacities) take(ctx context.Context, c *scenario.Case) (release func()) {
	taken := map[oracle.Limited]int64{}
	for _, l := range all.drivers.limited() {
		if n := all.drivers.nodesOf(c, l); n <= l.Limit() && all.free[l].Acquire(ctx, int64(n)) == nil {
			taken[l] = int64(n)
		}
	}
	return func() {
		for l, n := range taken {
			all.free[l].Release(n)
		}
	}
}

// limited returns the drivers that are limited, without duplicates.
func (d Drivers) limited() []oracle.Limited {
	var out []oracle.Limited
	for _, driver := range []oracle.Driver{d.Oracle, d.Target} {
		if l, ok := driver.(oracle.Limited); ok && (len(out) == 0 || out[0] != l) {
			out = append(out, l)
		}
	}
	return out
}

// nodesOf counts the nodes that a case takes from one driver, which may serve both sides.
func (d Drivers) nodesOf(c *scenario.Case, l oracle.Limited) int {
	nodes := 0
	count := func(driver oracle.Driver) {
		if same, ok := driver.(oracle.Limited); ok && same == l {
			nodes++
		}
	}
	for _, st := range c.Steps() {
		if st.Actor != "node" {
			continue
		}
		count(d.Oracle)
		if st.FromOracle() {
			count(d.Oracle)
		} else {
			count(d.Target)
		}
	}
	return nodes
}

// TooMany returns what a case needs of a limited driver beyond what it has, or "".
func (d Drivers) TooMany(c *scenario.Case) string {
	for _, l := range d.limited() {
		if n := d.nodesOf(c, l); n > l.Limit() {
			id := l.(oracle.Driver).Identity()
			return fmt.Sprintf("%d nodes at once, of which %s (%s) has %d", n, id.Short(), id.How, l.Limit())
		}
	}
	return ""
}
