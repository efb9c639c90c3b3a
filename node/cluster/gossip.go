package cluster

import (
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// handleGossip processes a gossip section. An unknown sender's gossip is read only in a MEET; it reports no failures and adds no nodes, but
// Redis accepts from it the new address of a failing node. A single invalid id voids the whole section. Mirrors
// clusterProcessGossipSection.
func (n *Node) handleGossip(l *link, sender *peer, body *bus.Ping) {
	if bad := n.lookupGossip(body.Gossip); bad > 0 {
		who := "Unknown node"
		if sender != nil {
			who = "Node " + sender.name()
		}
		n.logf(LevelWarning, "%s gossiped %d nodes with invalid IDs.", who, bad)
		return
	}
	for i := range body.Gossip {
		g := &body.Gossip[i]
		p := n.about[i]
		if p == nil {
			p = n.byID[g.ID] // an earlier entry of this packet may have added it
		}
		switch {
		case p == nil:
			if sender != nil {
				n.learnPeer(g)
			}
		case p != n.myself:
			n.handleGossipEntry(l, sender, p, g)
		}
		if l.closed {
			return // the link was closed because the sender's own address changed
		}
	}
}

// lookupGossip finds the nodes that the entries describe. It returns the number of invalid ids; a known id is never invalid.
func (n *Node) lookupGossip(gossip []bus.Gossip) int {
	bad := 0
	n.about = n.about[:0]
	for i := range gossip {
		p := n.byID[gossip[i].ID]
		if p == nil && !gossip[i].ID.Valid() {
			bad++
		}
		n.about = append(n.about, p)
	}
	return bad
}

// handleGossipEntry processes an entry about a known node. sender is nil if it is unknown.
func (n *Node) handleGossipEntry(l *link, sender, p *peer, g *bus.Gossip) {
	failing := g.Flags.Any(flagsFailing)
	if sender != nil && sender.isMaster() {
		if failing {
			if n.addFailReport(p, sender) {
				n.logf(LevelVerbose, "Node %s reported node %s as not reachable.", sender.name(), p.name())
			}
			n.markFailing(p)
		} else if n.delFailReport(p, sender) {
			n.logf(LevelVerbose, "Node %s reported node %s is back online.", sender.name(), p.name())
		}
	}
	if failing {
		return
	}
	if p.pingSent == 0 && n.countFailReports(p) == 0 {
		pong := Time(g.PongReceived) * 1000
		if pong <= n.now+gossipFuture && pong > p.pongReceived {
			p.pongReceived = pong
		}
	}
	if !n.needsAddress(p) || g.Flags.Any(bus.FlagNoAddr) {
		return
	}
	if n.hasAddress(p, g) || !n.gossipAddressSafe(g) {
		return
	}
	if p.out == l {
		n.unsafe(UnsafeLinkFreed, "node %s is at another address, it says", p.id)
	}
	n.closeLink(p.out)
	p.ip, p.cport = g.IP.String(), int(g.CPort)
	p.port, p.tlsPort = n.clientPorts(g.Port, g.PPort)
	n.readdressed(p)
	n.masterHasMoved = n.masterHasMoved || n.myself.master == p
}

// hasAddress reports whether a node is known at the address that gossip gives it.
func (n *Node) hasAddress(p *peer, g *bus.Gossip) bool {
	port, tlsPort := n.clientPorts(g.Port, g.PPort)
	return strings.EqualFold(p.ip, g.IP.String()) && p.port == port && p.tlsPort == tlsPort && p.cport == int(g.CPort)
}

// learnPeer adds a node that another node knows.
func (n *Node) learnPeer(g *bus.Gossip) {
	if g.Flags.Any(bus.FlagNoAddr) || n.blacklisted(g.ID) || !n.gossipAddressSafe(g) {
		return
	}
	flags := g.Flags
	if flags.Any(bus.FlagMyself) {
		n.unsafe(UnsafeMyselfGossiped, "node %s", g.ID)
		flags &^= bus.FlagMyself
	}
	p := n.newPeer(g.ID, flags)
	p.ip = g.IP.String()
	p.port, p.tlsPort = n.clientPorts(g.Port, g.PPort)
	p.cport = int(g.CPort)
	n.addPeer(p)
	n.addToShard(p.shardID, p)
}

func (n *Node) gossipAddressSafe(g *bus.Gossip) bool {
	if !g.IP.Terminated() || !addressSafe(g.IP.String()) {
		n.unsafe(UnsafeAddress, "gossip about node %s has the address %q", g.ID, g.IP)
		return false
	}
	return true
}
