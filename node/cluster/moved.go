package cluster

import "github.com/slotdiff/slotdiff/wire/bus"

// This file mends what Redis gets wrong when a node moves, and another takes its address.
//
// Redis reads the config epoch of a packet before it notices that another node has sent it. The node that it had dialed then keeps that epoch for
// good, and the cluster never agrees again. This core reads the epoch too, so that the two cannot be told apart until the node has really moved.

// borrowed is a config epoch that a node has got from the packet of another.
type borrowed struct {
	// epoch is zero if there is none. own is the node's epoch before it.
	epoch, own uint64
	// ip and cport are the address at which the other has answered.
	ip    string
	cport int
}

// noteBorrowed is called before a packet raises the config epoch of a node.
func (p *peer) noteBorrowed(pkt *bus.Packet) {
	if pkt.Sender != p.id {
		p.borrowed = borrowed{epoch: pkt.ConfigEpoch, own: p.configEpoch, ip: p.ip, cport: p.cport}
	}
}

// readdressed is called when a node has got an address, or a new one.
func (n *Node) readdressed(p *peer) {
	b := p.borrowed
	if hasMoved := p.ip != b.ip || p.cport != b.cport; hasMoved && b.epoch != 0 && p.configEpoch == b.epoch {
		p.configEpoch = b.own // its next packet raises it, if it is higher by now
		n.later(todoSave)
	}
	p.borrowed = borrowed{}
	n.setFlags(p, 0, bus.FlagNoAddr)
	if n.myself.isReplica() && n.myself.master == p { // after gossip, Redis goes on dialing the old address
		n.follow(p)
	}
}
