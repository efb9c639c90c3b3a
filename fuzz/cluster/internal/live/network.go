package live

import (
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
)

// sourceOf returns the loopback address that a node dials from, by which the relays know it.
func sourceOf(node int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 1, byte(1 + node)}) }

// path is the state of the link from one node to another.
type path struct {
	cut, busCut bool
	delay       time.Duration
}

// pathTimes says when a path was last cut, mended or reset, and when all traffic that it held back will have been delivered.
type pathTimes struct{ cutSince, clearAt time.Time }

// network routes the nodes' links through relays: bus packets through one net, replication and atomic migration through another. Either may be nil.
// Clients connect to the nodes directly.
type network struct {
	bus, data *relay.Net
	names     []string

	mu    sync.Mutex
	paths [][]path // by sender and receiver
	times [][]pathTimes
	lags  []int // how many lags hold back what each node receives through data
}

func newNetwork(names []string) *network {
	n := &network{names: names, lags: make([]int, len(names))}
	for range names {
		n.paths = append(n.paths, make([]path, len(names)))
		n.times = append(n.times, make([]pathTimes, len(names)))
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
					t.clearAt = later(t.clearAt, time.Now().Add(before.delay+time.Second))
				}
				if p.cut != before.cut {
					t.cutSince = time.Now()
				}
				n.apply(from, to)
			}
		}
	}
}

// apply gives the relays the state of a path. n.mu is held.
func (n *network) apply(from, to int) {
	p := n.paths[from][to]
	for net, cut := range map[*relay.Net]bool{n.bus: p.cut || p.busCut, n.data: p.cut || n.lags[to] > 0} {
		if net == nil {
			continue
		}
		how := relay.None
		if cut {
			how = relay.Silence
		}
		must(errors.Join(net.Cut(n.names[from], n.names[to], how), net.Delay(n.names[from], n.names[to], p.delay)))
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
	for _, net := range []*relay.Net{n.bus, n.data} {
		if net != nil {
			must(net.Cut(n.names[a], n.names[b], relay.Reset))
		}
	}
	n.apply(a, b)
	n.times[a][b].cutSince = time.Now() // the reset reaches both nodes
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// stall records that a node does not read its links for a time.
func (n *network) stall(node int, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for to := range n.times[node] {
		t := &n.times[node][to]
		t.clearAt = later(t.clearAt, time.Now().Add(d+aftermath))
	}
}

// punctual reports whether packets between two nodes are read when they are sent.
func (n *network) punctual(from, to string) bool {
	a, b := slices.Index(n.names, from), slices.Index(n.names, to)
	n.mu.Lock()
	defer n.mu.Unlock()
	return a >= 0 && b >= 0 && n.paths[a][b] == path{} && n.paths[b][a] == path{} &&
		time.Now().After(later(n.times[a][b].clearAt, n.times[b][a].clearAt))
}

// silentSince returns since when no byte of replication has passed between two nodes. ok is false unless both directions are cut.
func (n *network) silentSince(a, b int) (since time.Time, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.data == nil || !n.paths[a][b].cut || !n.paths[b][a].cut {
		return since, false
	}
	return later(n.times[a][b].cutSince, n.times[b][a].cutSince), true
}

func (n *network) close() {
	for _, net := range []*relay.Net{n.bus, n.data} {
		if net != nil {
			_ = net.Close() // a listener that fails to close has nothing to lose
		}
	}
}

// must is for errors that only a wrong name can cause.
func must(err error) {
	if err != nil {
		panic("live: " + err.Error())
	}
}
