package suite

import (
	"context"
	"fmt"
	"strings"
	"syscall"

	"golang.org/x/sync/semaphore"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// Drivers start the servers of a suite.
type Drivers struct {
	Oracle oracle.Driver // nil if the recording is the oracle
	Target oracle.Driver // nil while cases are recorded
}

// capacities hands out open files, and the nodes of the drivers that have a fixed number of them (oracle.Limited). A case takes all that it
// needs before it begins, so cases cannot deadlock.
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

// The open files belong to the process, so all of its suites share them.
var (
	allFiles  = resources.Files()
	freeFiles = semaphore.NewWeighted(int64(allFiles))
)

// trialCopies is how many copies of a case a trial runs at once.
const trialCopies = 3

// actorsOf counts the nodes and puppets of a case, and its named connections.
func actorsOf(c *scenario.Case) (members, conns int) {
	named := map[string]bool{}
	for _, st := range c.Steps() {
		if st.Actor == "node" || st.Actor == "puppet" {
			members++
		} else if strings.Contains(st.Actor, "/") {
			named[st.Actor] = true
		}
	}
	return members, len(named)
}

// fileShortage returns a shortage if the connections of a case alone exceed the limit on open files, and otherwise nil. Such a case must
// not run: its servers inherit the limit, and the one that reached it first would be blamed.
func fileShortage(c *scenario.Case) *resources.Shortage {
	members, conns := actorsOf(c)
	if members+conns <= allFiles {
		return nil
	}
	return resources.ShortageIn(fmt.Errorf("%s needs %d connections: %w", c.Name(), members+conns, syscall.EMFILE))
}

// filesOf estimates the most files that a case and its trial have open.
func (d Drivers) filesOf(c *scenario.Case) int {
	members, conns := actorsOf(c)
	sides := 2
	if d.Oracle == nil || d.Target == nil {
		sides = 1
	}
	return trialCopies * sides * (resources.SideFiles(members) + conns)
}

// take waits until a case has its files and all of its nodes, and returns the function that releases them. A case that may need more files
// than there are runs alone. One that needs more nodes takes none, because it will be skipped.
func (all capacities) take(ctx context.Context, c *scenario.Case) (release func()) {
	taken := map[*semaphore.Weighted]int64{}
	if n := int64(min(all.drivers.filesOf(c), allFiles)); freeFiles.Acquire(ctx, n) == nil {
		taken[freeFiles] = n
	}
	for _, l := range all.drivers.limited() {
		if n := all.drivers.nodesOf(c, l); n <= l.Limit() && all.free[l].Acquire(ctx, int64(n)) == nil {
			taken[all.free[l]] = int64(n)
		}
	}
	return func() {
		for from, n := range taken {
			from.Release(n)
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
