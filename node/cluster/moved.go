package cluster

import "github.com/slotdiff/slotdiff/wire/bus"

// This file repairs what Redis gets permanently wrong when nodes move to other addresses. The node first behaves as Redis does, so that the two
// cannot be told apart until a peer has really moved.

// borrowed records a config epoch that was wrongly credited to a peer, because a different node answered at that peer's address. Redis takes the
// epoch from the packet before it notices the wrong id, and never takes the epoch back.
type borrowed struct {
	// epoch is the config epoch of the node that answered, or zero if there is none. own is the config epoch that the peer had before.
	epoch, own uint64
	// ip and cport are the peer's address at the time, at which the different node answered.
	ip    string
	cport int
}

// noteBorrowed is called before a packet raises the config epoch of the peer p. If the packet really comes from a different node that now has p's
// address, it saves p's own epoch, so that [Node.readdressed] can restore it. Only a PING, PONG or MEET with another sender's id, on a link that
// this node has dialed to p, shows that.
func (p *peer) noteBorrowed(l *link, pkt *bus.Packet) {
	if pkt.Sender != p.id && !l.inbound() && pkt.Type.Gossips() {
		p.borrowed = borrowed{epoch: pkt.ConfigEpoch, own: p.configEpoch, ip: p.ip, cport: p.cport}
	}
}

// readdressed is called when the peer p has got an address, or a new one, and clears its flag noaddr. If p has moved, and still has the config
// epoch of a different node that answered at its old address, p gets its own epoch back.
func (n *Node) readdressed(p *peer) {
	b := p.borrowed
	if hasMoved := p.ip != b.ip || p.cport != b.cport; hasMoved && b.epoch != 0 && p.configEpoch == b.epoch {
		p.configEpoch = b.own // if p's epoch is higher by now, its next packet raises it
		n.later(todoSave)
	}
	p.borrowed = borrowed{}
	n.setFlags(p, 0, bus.FlagNoAddr)
}

// needsAddress reports whether gossip may give the peer p another address. Redis allows that only once p is failing, but a peer without an address
// never fails. So a peer without an address also qualifies once it has been silent for the node timeout.
func (n *Node) needsAddress(p *peer) bool {
	isLost := p.flags.Any(bus.FlagNoAddr) && n.now-max(p.dataReceived, p.created) > n.set.NodeTimeout
	return isLost || p.flags.Any(flagsFailing)
}

// catchUpWith is called when the peer p has sent a PONG. If p is this node's master, and gossip has given it a new address, catchUpWith makes
// replication dial the new address. Redis goes on dialing the old one.
func (n *Node) catchUpWith(p *peer) {
	if n.masterHasMoved && n.follows && n.myself.master == p {
		n.follow(p)
	}
}
