package virtual

import (
	"net/netip"
	"slices"
	"time"
)

// This file has the network faults that a [World] can inject if it carries its servers' links itself. link.go carries their bytes.

// Network makes a [World] carry the links between its servers itself, so that it can inject faults. Its functions are called between the servers'
// turns, and must not run the world.
type Network struct {
	// OwnBus is set if the servers' bus is not Redis's. Its bytes are then passed on as they come.
	OwnBus bool
	// Sent and Delivered get each packet of Redis's bus.
	Sent, Delivered func(Packet)
	// Saves is called before a server replaces its nodes.conf, and again with done set afterward. Every packet that the server has sent by then has
	// been passed to Sent.
	Saves func(n *Node, done bool)
}

// Packet is a message of the bus.
type Packet struct {
	From, To *Node
	Bytes    []byte
}

// Path is the state of one direction between two servers. A cut holds bytes back, and loses none.
type Path struct {
	CutBus, CutData bool
	Delay           time.Duration
}

func (p Path) cuts(l *link) bool { return l.isBus && p.CutBus || !l.isBus && p.CutData }

// SetPath changes the path from one node to another, in that direction only. When a cut ends, the links that it held resume one by one, so an old
// link can deliver after a new one.
func (w *World) SetPath(from, to *Node, p Path) {
	old := w.links.paths[[2]*Node{from, to}]
	w.links.paths[[2]*Node{from, to}] = p
	for _, l := range w.links.busy {
		for side, q := range l.queues {
			if len(q) > 0 && l.nodes[side] == from && l.nodes[1-side] == to && old.cuts(l) && !p.cuts(l) {
				q[0].due = w.now.Add(w.upTo(retransmission, l, side))
			}
		}
	}
}

// Sever resets the connections between two nodes. If silently is set, only a loses the connections, and b learns of that when it next writes, or at
// the next keep-alive.
func (w *World) Sever(a, b *Node, silently bool) {
	for _, l := range w.links.all {
		switch side := slices.Index(l.nodes[:], a); {
		case side < 0 || l.nodes[1-side] != b:
		case silently:
			w.lose(l, side)
		default:
			l.reset()
		}
	}
}

// PowerOff is a [Node.Kill] of which no peer is notified. What the node has sent still arrives, and its files keep all that was written.
func (n *Node) PowerOff() error {
	n.isOff = true
	for _, l := range n.world.links.all {
		if side := slices.Index(l.nodes[:], n); side >= 0 {
			n.world.lose(l, side)
		}
	}
	return n.Kill()
}

// Front gives a node an IP address of its own: it is a pair of addresses other than 127.0.0.1 that lead to the node's client port and bus port. The
// zero value stands for no front.
type Front struct{ Client, Bus netip.AddrPort }

// SetFront gives new addresses to a node that is not running. The node gives up its old addresses at once, even if it has no power, and has the new
// front from its next start.
func (n *Node) SetFront(f Front) {
	n.stopListening()
	n.front = f
}

// portBehind returns the port of 127.0.0.1 that a client reaches at an address.
func (w *World) portBehind(addr netip.AddrPort) uint16 {
	for _, n := range w.nodes {
		if n.server != nil && n.front.Client == addr {
			return n.port.Client()
		}
	}
	return addr.Port()
}

// nodeAt returns the node whose server listens at a port. Such a node must exist.
func (w *World) nodeAt(port int) *Node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool {
		return n.server != nil && (int(n.port.Client()) == port || int(n.port.Bus()) == port)
	})]
}

// Decoy returns the address of a peer that takes connections from servers and never answers. With hangsUp, the peer closes each connection after the
// first bytes. The peer lasts as long as the world.
func (w *World) Decoy(hangsUp bool) netip.AddrPort {
	addr := netip.AddrPortFrom(localhost, w.NewPort().Client())
	w.listenAt(addr, func(fd int, _ string) {
		var c *Conn
		c = w.adopt(fd, func([]byte) {
			if hangsUp {
				c.Close()
			}
		})
	})
	return addr
}
