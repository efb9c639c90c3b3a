package packets

import (
	"bytes"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// held names the hold of a baseline that selects one of the packets which a frame completes on its link. It is empty if none does.
func (c *conductor) held(known *quirks.List, l Link, frame []byte) string {
	tl := c.links[l.index()]
	if tl == nil || !known.Holds() {
		return ""
	}
	for b := c.withPending(l, frame); ; {
		frame, after, _ := bus.CutFrame(b)
		if frame == nil {
			return ""
		}
		b = after
		in := quirks.Input{Frame: frame, Subscribed: true} // every node has a listener
		in.Look(c.n, tl.id)
		if q := known.MatchHold(&in); q != nil {
			return q.Name
		}
	}
}

// stream is what an op writes. Of packets that are whole one says as much as many; what is not meets itself where it is written again.
func (c *conductor) stream(op *Op) []byte {
	if op.Times < 2 || c.pending(op.Link) == 0 && len(rest(op.Frame)) == 0 {
		return op.Frame
	}
	return bytes.Repeat(op.Frame, op.Times)
}

// withPending is a frame behind what its link has of a packet that is not yet whole.
func (c *conductor) withPending(l Link, frame []byte) []byte {
	tl := c.links[l.index()]
	if tl == nil || len(tl.buf) == 0 {
		return frame
	}
	c.glued = append(append(c.glued[:0], tl.buf...), frame...)
	return c.glued
}

// foreseen names the rule by which bytes will not be kept, as far as that is known before they are sent; "": none. It spares the twin from
// being made anew.
func (g *generator) foreseen(l Link, b []byte) string {
	tl := g.cond.links[l.index()]
	for b = g.cond.withPending(l, b); tl != nil; {
		frame, after, _ := bus.CutFrame(b)
		if frame == nil {
			return ""
		}
		b = after
		if !dialsNobody(frame) {
			return abroad
		}
		if len(frame) >= bus.HeaderLen && bytes.Contains(bus.View(frame).SlotBytes(), nodeID[:bus.IDLen-len(mark)]) {
			return idAsSlots
		}
		if g.hunt && len(g.avoid) == 0 {
			continue
		}
		for u := range g.cond.n.Foresee(tl.id, frame).All() {
			name := u.String()
			if u == cluster.UnsafeFrame {
				name = bus.Check(frame).Rule.String()
			}
			if g.bans(name) {
				return name
			}
		}
	}
	return ""
}

// idAsSlots names the rule by which the node's id, which is another on either side, is nowhere read as slots: as the rest of a packet
// that was cut it may come to stand there.
const idAsSlots = "id-as-slots"

// abroad names the rule by which nothing is sent that would make a node dial someone else: it is no fault of anybody's.
const abroad = loopback.Held

// dialsNobody reports whether a packet has no address that a node could dial, but for those of the actors
// and such where nobody listens: whatever is announced stays on this machine and among us. A name would be
// looked up, so only what glibc refuses at once may stand for one.
func dialsNobody(b []byte) bool {
	v := bus.View(b)
	if !v.Whole() {
		return true
	}
	if (loopback.Guard{}).Frame(b) != nil || !harmlessPorts(v.Port(), v.CPort(), -1) {
		return false
	}
	if !v.Type().Gossips() {
		return true
	}
	for i := range v.Entries() {
		if e := v.Entry(i); !harmlessPorts(e.Port(), e.CPort(), gossiped(e.ID())) {
			return false
		}
	}
	return true
}

// gossiped is the actor that a gossip entry is about; actorCount for anyone else.
func gossiped(id bus.ID) int {
	if a := actorOf(id); a >= 0 {
		return a
	}
	return actorCount
}

// harmlessPorts demands ports where nobody listens, or both of actor a; those of any one with a < 0.
func harmlessPorts(port, cport uint16, a int) bool {
	live := int(port) - actorPort0
	if live >= 0 && live < actorCount && (a < 0 || a == live) && (cport == port+busOffset || dead(cport)) {
		return true
	}
	return dead(port) && (dead(cport) || a >= 0 && a < actorCount && cport == actorPort(a)+busOffset)
}

func dead(p uint16) bool { return p <= deadPort+1 || p == 65535 }
