package live

import (
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// path is the state of the link from one node to another.
type path struct {
	cut, busCut bool
	delay       time.Duration
}

// pathTimes says when a path was last cut, mended or reset, and when all traffic that it held back will have been delivered.
type pathTimes struct{ cutSince, clearAt time.Time }

// network keeps the state of the links between the nodes, which its world carries.
type network struct {
	world world
	clock clock.Time
	names []string

	mu    sync.Mutex
	paths [][]path // by sender and receiver
	times [][]pathTimes
	lags  []int // how many lags hold back what each node receives through data
}

func newNetwork(w world, t clock.Time, nodes int) *network {
	n := &network{world: w, clock: t, lags: make([]int, nodes)}
	for i := range nodes {
		n.names = append(n.names, nameOf(i))
		n.paths = append(n.paths, make([]path, nodes))
		n.times = append(n.times, make([]pathTimes, nodes))
	}
	return n
}

// change applies edit to every path for which selects returns true.
func (n *network) change(selects func(from, to int) bool, edit func(*path)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for from := range n.paths {
		for to := range n.paths {
			if from != to && selects(from, to) {
				p, t := &n.paths[from][to], &n.times[from][to]
				before := *p
				edit(p)
				if before != (path{}) {
					t.clearAt = later(t.clearAt, n.clock.Now().Add(before.delay+time.Second))
				}
				if p.cut != before.cut {
					t.cutSince = n.clock.Now()
				}
				n.apply(from, to)
			}
		}
	}
}

// apply gives the world the state of a path. n.mu is held.
func (n *network) apply(from, to int) {
	p := n.paths[from][to]
	n.world.setPath(from, to, p.cut || p.busCut, p.cut || n.lags[to] > 0, p.delay)
}

// reapply keeps the faults of a node that has a new address.
func (n *network) reapply(node int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for other := range n.paths {
		if other != node {
			n.apply(node, other)
			n.apply(other, node)
		}
	}
}

// lag adds delta to the lags of a node.
func (n *network) lag(node, delta int) {
	n.mu.Lock()
	n.lags[node] += delta
	n.mu.Unlock()
	n.change(func(_, to int) bool { return to == node }, func(*path) {})
}

// sever resets the connections between two nodes.
func (n *network) sever(a, b int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.world.sever(a, b)
	n.apply(a, b)
	n.times[a][b].cutSince = n.clock.Now() // the reset reaches both nodes
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// stall records that a node does not read its links for a time.
func (n *network) stall(node int, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for to := range n.times[node] {
		t := &n.times[node][to]
		t.clearAt = later(t.clearAt, n.clock.Now().Add(d+aftermath))
	}
}

// punctual reports whether packets between two nodes are read when they are sent.
func (n *network) punctual(from, to string) bool {
	a, b := slices.Index(n.names, from), slices.Index(n.names, to)
	n.mu.Lock()
	defer n.mu.Unlock()
	return a >= 0 && b >= 0 && n.paths[a][b] == path{} && n.paths[b][a] == path{} &&
		n.clock.Now().After(later(n.times[a][b].clearAt, n.times[b][a].clearAt))
}

// silentSince returns since when no byte of replication has passed between two nodes. ok is false unless both directions are cut.
func (n *network) silentSince(a, b int) (since time.Time, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.world.carriesData() || !n.paths[a][b].cut || !n.paths[b][a].cut {
		return since, false
	}
	return later(n.times[a][b].cutSince, n.times[b][a].cutSince), true
}

// must is for errors that only a wrong name can cause.
func must(err error) {
	if err != nil {
		panic("live: " + err.Error())
	}
}
