package busgen

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// held names the hold of a baseline that selects one of the packets which a frame completes on its link. It is empty if none does.
func (c *scheduler) held(known *quirks.List, l Link, frame []byte) string {
	tl := c.links[l.Index()]
	if tl == nil || !known.Holds() {
		return ""
	}
	for packet := range c.completed(l, frame) {
		in := quirks.Input{Frame: packet, Subscribed: true} // every node has a listener
		in.Look(c.n, tl.id)
		if q := known.MatchHold(&in); q != nil {
			return q.Name
		}
	}
	return ""
}

// completed yields the packets that bytes would complete on a link, until one has an invalid prefix.
func (c *scheduler) completed(l Link, b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for frame, rest, _ := c.dialect.CutFrame(c.withPending(l, b)); len(frame) > 0 && yield(frame); {
			frame, rest, _ = c.dialect.CutFrame(rest)
		}
	}
}

// stream returns the bytes that an op writes. One copy of a complete packet stands for all, but repeated partial packets combine into new
// ones.
func (c *scheduler) stream(op *Op) []byte {
	if op.Times < 2 || c.pending(op.Link) == 0 && len(Remainder(c.dialect, op.Frame)) == 0 {
		return op.Frame
	}
	return bytes.Repeat(op.Frame, op.Times)
}

// withPending returns frame after the link's partial packet. The result is valid until the next call.
func (c *scheduler) withPending(l Link, frame []byte) []byte {
	tl := c.links[l.Index()]
	if tl == nil || len(tl.buf) == 0 {
		return frame
	}
	c.scratch = append(append(c.scratch[:0], tl.buf...), frame...)
	return c.scratch
}

// bannedRule names a banned rule that bytes on an open link would break, as far as that is known without sending them, or returns "".
// It saves a rollback.
func (g *generator) bannedRule(l Link, b []byte, circumstances string) string {
	tl := g.sched.links[l.Index()]
	if g.Shared && !sameInBoth(g.sched.withPending(l, b)) {
		return otherDialect
	}
	distrustsModel := g.Dialect != bus.Redis && !g.Solo
	if distrustsModel && g.forgetsOwnSender(l, b) { // also if the model would close the link at the packet's signature
		return cluster.UnsafeForgetsItself.String()
	}
	for frame := range g.sched.completed(l, b) {
		if !DialsNobody(frame) {
			return foreignAddress
		}
		if len(frame) >= bus.HeaderLen && bytes.Contains(bus.View(frame).SlotBytes(), NodeID[:bus.IDLen-len(Mark)]) {
			return idAsSlots
		}
		if g.Solo && len(g.Detour.Rules)+len(g.Detour.Hazards)+len(g.Detour.Tainting) == 0 {
			continue
		}
		if rule := g.Dialect.Check(frame).Rule; g.Dialect != bus.Redis && rule.Unsafe() && g.bans(rule.String()) {
			return rule.String()
		}
		if distrustsModel && g.forgetsOwnSender(l, frame) {
			return cluster.UnsafeForgetsItself.String()
		}
		frame = g.sched.forCore(frame)
		for u := range g.sched.n.Foresee(tl.id, frame).All() {
			name := u.String()
			if u == cluster.UnsafeFrame {
				name = bus.Check(frame).Rule.String()
			}
			if g.bans(name) {
				return name
			}
			if g.Detour.Hazards[Hazard{name, circumstances}] {
				return FailedBefore
			}
		}
	}
	return ""
}

// forgetsOwnSender reports whether a frame has an extension that forgets an actor who has sent on its link. The model follows Redis, so in another
// dialect it may be wrong about whom the node knows, and about whose link this is. This hazard corrupts memory, which shows differently on each
// side, so this check must not rely on the model.
func (g *generator) forgetsOwnSender(l Link, frame []byte) bool {
	if !bus.View(frame).Whole() {
		return false
	}
	for a, id := range ActorIDs {
		sends := func(b []byte) bool { return bus.View(b).Whole() && bus.View(b).Sender() == id }
		sentOnLink := func(op Op) bool { return op.Link == l && sends(op.Frame) }
		usesLink := func() bool { return a == l.Actor || sends(frame) || slices.ContainsFunc(g.e.Ops, sentOnLink) }
		if forgets(frame[bus.HeaderLen:], id) && usesLink() {
			return true
		}
	}
	return false
}

// forgets reports whether a body has the bytes of an extension that forgets a node, wherever a parser may take its extensions to begin.
func forgets(body []byte, id bus.ID) bool {
	const typeBefore = 4 // the type and two unused bytes precede the payload
	for {
		before, after, found := bytes.Cut(body, id[:])
		if n := len(before) - typeBefore; !found || n >= 0 && bus.ExtType(binary.BigEndian.Uint16(before[n:])) == bus.ExtForgotten {
			return found
		}
		body = after
	}
}

// idAsSlots holds back a packet whose slot bitmap contains the node's ID, which differs between the sides. That can happen after a
// truncated packet.
const idAsSlots = "id-as-slots"

// foreignAddress holds back a packet that would make a node dial anything but an actor.
const foreignAddress = loopback.Held

// DialsNobody reports whether every address in a packet is an actor's, or a loopback port without a listener. A name would be resolved, so
// only names that glibc rejects at once are allowed.
func DialsNobody(b []byte) bool {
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

// gossiped returns the actor that a gossip entry is about, or ActorCount for any other node.
func gossiped(id bus.ID) int {
	if a := actorOf(id); a >= 0 {
		return a
	}
	return ActorCount
}

// harmlessPorts reports whether the ports have no listener or belong to actor a. A negative a stands for any actor.
func harmlessPorts(port, cport uint16, a int) bool {
	live := int(port) - actorPort0
	isLiveActor := live >= 0 && live < ActorCount
	isWantedActor := a < 0 || a == live
	reachesNoOther := cport == port+bus.PortIncrement || dead(cport) // a node dials the bus port
	if isLiveActor && isWantedActor && reachesNoOther {
		return true
	}
	isActorsBus := a >= 0 && a < ActorCount && cport == ActorPort(a)+bus.PortIncrement
	return dead(port) && (dead(cport) || isActorsBus)
}

func dead(p uint16) bool { return p <= deadPort+1 || p == 65535 }

// Remainder returns the bytes after the last complete packet.
func Remainder(d bus.Dialect, b []byte) []byte {
	for {
		frame, after, err := guard.CutFrame(d.CutFrame, b)
		if err != nil {
			return nil // the node closes the link
		}
		if frame == nil {
			return b
		}
		b = after
	}
}

// Unsafe reports whether a shrunk episode is unsafe for the oracle, sends what a baseline holds back, or makes the model fail.
func (e *Episode) Unsafe(known *quirks.List) bool {
	var unsafe bool
	return e.onModel(func(c *scheduler) { unsafe = c.isUnsafe(e.Ops, known) }) != nil || unsafe
}

func (c *scheduler) isUnsafe(ops []Op, known *quirks.List) bool {
	c.coverage.muted = true
	for i := range ops {
		op := &ops[i]
		heldBack := op.Do == DoSend && c.open(op.Link) && c.held(known, op.Link, c.stream(op)) != ""
		if heldBack || len(c.perform(op).unsafe) > 0 {
			return true
		}
	}
	return len(c.flush().unsafe) > 0
}

// catchUp gives an actor that calls itself a replica the config epoch under which the node still knows it as a master. With a lower one, each of its
// PINGs would be held back as stale (stale-packet-demotes-a-master).
func (g *generator) catchUp(actor int) {
	own := &g.self[actor]
	if own.ReplicaOf.IsZero() {
		return
	}
	if known, ok := g.sched.n.See(ActorIDs[actor]); ok && known.Flags.Has(bus.FlagMaster) {
		own.ConfigEpoch = max(own.ConfigEpoch, known.ConfigEpoch)
	}
}
