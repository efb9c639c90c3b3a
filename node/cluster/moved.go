package cluster

import "github.com/slotdiff/slotdiff/wire/bus"

// This file repairs what Redis gets permanently wrong when nodes move to other addresses. The core first does as Redis does, so that the two cannot
// be told apart until a node has really moved.

// borrowed is a config epoch that a node has been given from the packet of another node, which answered at the first node's address. Redis reads the
// epoch before it notices the wrong id, and never takes the epoch back.
type borrowed struct {
	// epoch is the borrowed epoch, or zero if there is none. own is the epoch that the node had before.
	epoch, own uint64
	// ip and cport are the address at which the other node has answered.
	ip    string
	cport int
}

// noteBorrowed is called before a packet on a link raises the config epoch of a node. Only a PING, PONG or MEET on a dialed link shows
// that another node has taken the address.
func (p *peer) noteBorrowed(l *link, pkt *bus.Packet) {
	if pkt.Sender != p.id && !l.inbound() && pkt.Type.Gossips() {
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
}

// needsAddress reports whether gossip may give a node another address. Redis waits until the node fails, but a node without an address never fails.
func (n *Node) needsAddress(p *peer) bool {
	isLost := p.flags.Any(bus.FlagNoAddr) && n.now-max(p.dataReceived, p.created) > n.set.NodeTimeout
	return isLost || p.flags.Any(flagsFailing)
}

// catchUpWith is called when a node has answered. If that node is this node's master, and gossip has given it a new address, replication must dial
// the new address. Redis goes on dialing the old one.
func (n *Node) catchUpWith(p *peer) {
	if n.masterHasMoved && n.follows && n.myself.master == p {
		n.follow(p)
	}
}
