package cluster

import (
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// The requests of this file have no counterpart in Redis, and no command makes them. They are for a program that runs all nodes of a
// cluster, and so knows what the nodes would take seconds to find out.

// Announce sends this node's role and replication offset to all nodes now, without waiting for the next pings.
type Announce struct{}

// Stopped names all nodes that are not running. A master among them that can be replaced times out at once, and the usual failure reports
// and election follow. Other nodes still take the node timeout, because FAIL would only keep the cluster down after they return.
//
// Repeating the request starts an election anew if it has not been won.
type Stopped struct{ Nodes []string }

func (Announce) request() {}
func (Stopped) request()  {}

func (n *Node) handleStopped(r Stopped) {
	running := func(p *peer) bool { return !slices.Contains(r.Nodes, p.id.String()) }
	candidate := func(p *peer) bool { return running(p) && !p.flags.Any(bus.FlagNoFailover) }
	voters := 0
	var replaceable []*peer
	for _, p := range n.peers {
		switch {
		case !p.isMaster() || p.numSlots == 0:
		case running(p):
			voters++
		case slices.ContainsFunc(p.replicas, candidate):
			replaceable = append(replaceable, p)
		}
	}
	if voters < n.quorum() {
		return
	}
	for _, p := range replaceable {
		n.timeOut(p)
	}
}

// timeOut makes a master a suspect, and lifts the pauses between elections for it, which are multiples of the node timeout.
func (n *Node) timeOut(p *peer) {
	p.votedTime = 0
	if n.myself.master == p {
		n.vote = election{}
	}
	if p.failed() {
		return
	}
	if !p.timedOut() {
		n.setFlags(p, bus.FlagPFail, 0)
		n.pfails++
	}
	n.markFailing(p)
	if n.myself.isMaster() {
		n.later(todoBroadcastPong)
	}
}
