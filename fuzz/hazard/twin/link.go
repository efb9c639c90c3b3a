package twin

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Frame is a packet that a node is about to process.
type Frame struct {
	Bytes []byte
	// Node is the receiver in its state before the packet, and Link is the link on which the packet arrives.
	Node *cluster.Node
	Link cluster.LinkID
	// Subscribed means that a client of the receiver has subscribed to a channel.
	Subscribed bool
	// FromNode means that another real node has sent the packet, and not a puppet.
	FromNode bool
}

// step feeds the core an event and performs its effects.
func (n *node) step(s *simulation, ev cluster.Event) {
	if s.fault != nil {
		return
	}
	var err error
	packet, _ := ev.(cluster.Recv)
	s.fault = guard.Parsing.Do(packet.Frame, func() {
		n.watch.Before(n.core, s.now, ev)
		err = n.core.Step(s.now, ev)
	})
	if s.fault != nil {
		s.done = true
		return
	}
	if err != nil {
		panic("fuzz/hazard/twin: " + err.Error())
	}
	if !n.core.HasReady() { // the core may have ignored what Redis acts on
		s.departure = cmp.Or(s.departure, n.watch.After(n.core, s.now, n.set.NodeTimeout, nil))
	}
	for n.core != nil && n.core.HasReady() {
		rd := n.core.Ready()
		for i := range rd.Marks {
			n.marks = append(n.marks, rd.Marks[i].Name())
			s.onUnsafe(rd.Marks[i].Name())
		}
		s.departure = cmp.Or(s.departure, n.watch.After(n.core, s.now, n.set.NodeTimeout, rd.Data))
		if rd.Persist != nil {
			n.saved = append(n.saved[:0:0], rd.Persist...)
		}
		for _, id := range rd.Close {
			if l := n.links[id]; l != nil {
				delete(n.links, id)
				if l.open = false; l.other != nil {
					s.disconnect(l.other)
				}
			}
		}
		for _, d := range rd.Dial {
			s.due = append(s.due, func() { s.connect(n, d) })
		}
		for _, out := range rd.Send {
			if l := n.links[out.Link]; l != nil {
				s.deliver(l, slices.Clone(out.Frame))
			}
		}
	}
	if n.core == nil {
		return
	}
	if name := InvalidAddress(n.core); name != "" {
		s.onUnsafe(name)
	}
}

// connect completes a dial if a node or puppet listens on that port, and fails it otherwise.
func (s *simulation) connect(n *node, d cluster.Dial) {
	if n.core == nil {
		return
	}
	ip, err := netip.ParseAddr(d.Host)
	var to *actor
	for _, a := range s.actors { // order-free: ports are unique
		listens := int(a.port)+bus.PortIncrement == d.Port && (a.node == nil || a.node.core != nil)
		if listens && err == nil && ip.IsLoopback() {
			to = a
		}
	}
	if to == nil {
		n.step(s, cluster.LinkDown{Link: d.Link, Reason: "connection refused"})
		return
	}
	l := &link{node: n, id: d.Link, open: true}
	n.links[d.Link] = l
	if to.node == nil {
		to.inbound++
		l.owner, l.name = to, fmt.Sprint(puppet.In, to.inbound)
		to.links = append(to.links, l)
	} else {
		l.other = to.node.accept(s)
		l.other.other = l
	}
	n.step(s, cluster.LinkUp{Link: d.Link, Local: localhost, Peer: localhost})
}

// accept makes the inbound end of a link.
func (n *node) accept(s *simulation) *link {
	n.accepted++
	l := &link{node: n, id: cluster.Inbound(n.accepted), open: true}
	n.links[l.id] = l
	n.step(s, cluster.LinkUp{Link: l.id, Local: localhost, Peer: localhost})
	return l
}

// dial opens a link of a puppet. A closed one of that name is replaced.
func (s *simulation) dial(from, to *actor, name string) {
	if from == nil || !to.isRunningNode() {
		return
	}
	name = cmp.Or(name, puppet.Out)
	if old := from.link(name); old != nil {
		s.disconnect(old)
	}
	l := to.node.accept(s)
	l.owner, l.name = from, name
	from.links = append(from.links, l)
}

// disconnect notifies a node that a link is closed.
func (s *simulation) disconnect(l *link) {
	if !l.open {
		return
	}
	l.open = false
	s.due = append(s.due, func() {
		if n := l.node; n.core != nil && n.links[l.id] == l {
			delete(n.links, l.id)
			n.step(s, cluster.LinkDown{Link: l.id, Reason: "EOF"})
		}
	})
}

// deliver passes a node's frame to the other end of a link.
func (s *simulation) deliver(l *link, frame []byte) {
	if l.other != nil {
		s.due = append(s.due, func() { s.receive(l.other, frame) })
		return
	}
	t := bus.View(frame).Type()
	l.received = append(l.received, t)
	if l.owner.AutoPong && (t == bus.TypePing || t == bus.TypeMeet) {
		if pong, err := l.owner.Build([]string{"PONG"}, nil); err == nil {
			s.due = append(s.due, func() { s.receive(l, pong) })
		}
	}
}

// receive frames the bytes that arrive on a link and feeds them to the node.
func (s *simulation) receive(l *link, b []byte) {
	for l.buf = append(l.buf, b...); l.open && l.node.core != nil && !s.done; {
		n, err := guard.FrameLen(bus.FrameLen, l.buf)
		if err != nil {
			n = bus.PrefixLen
		} else if n == 0 || n > len(l.buf) {
			return
		}
		frame := l.buf[:n:n]
		l.buf = l.buf[n:]
		f := Frame{Bytes: frame, Node: l.node.core, Link: l.id, Subscribed: l.node.subscribed, FromNode: l.owner == nil}
		if s.onFrame != nil && !s.onFrame(&f) {
			s.done = true
			return
		}
		l.node.step(s, cluster.Recv{Link: l.id, Frame: frame})
	}
}
