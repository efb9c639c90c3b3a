package cluster

import (
	"iter"
	"math/bits"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Response is how the node handles an input that breaks Redis.
type Response uint8

// The responses, from mild to severe.
const (
	// Defend applies the input without its unsafe parts.
	Defend Response = iota
	// Allow does what Redis does. If Redis would not survive that ([Unsafe.Survived]), it acts as Refuse.
	Allow
	// Refuse ignores a packet, except as a sign that its sender is alive: a PING is answered, and nobody is suspected. An unsafe effect of
	// a valid packet or of a command is suppressed, as with Defend.
	Refuse
)

// String is "defend", "allow" or "refuse".
func (r Response) String() string { return [...]string{"defend", "allow", "refuse"}[r] }

// Survived reports whether Redis keeps running after such an input and can restart from what it saves, even though its answers are wrong. A
// cycle of replicas, which ordinary failovers can create for a moment, hangs Redis only if it looks for their master meanwhile; here that
// search terminates.
func (u Unsafe) Survived() bool {
	return UnsafeSet(1 << u).Survived()
}

// UnsafeSet is a set of rules.
type UnsafeSet uint32

// Has reports whether u is in the set.
func (s UnsafeSet) Has(u Unsafe) bool { return s>>u&1 != 0 }

func (s *UnsafeSet) add(u Unsafe) { *s |= 1 << u }

// Survived reports whether Redis survives all of them.
func (s UnsafeSet) Survived() bool {
	return s&^(1<<UnsafeEpochOverflow|1<<UnsafeReplicaCircle) == 0
}

// All are the rules of the set, in the order of the enum.
func (s UnsafeSet) All() iter.Seq[Unsafe] {
	return func(yield func(Unsafe) bool) {
		for ; s != 0; s &= s - 1 {
			if !yield(Unsafe(bits.TrailingZeros32(uint32(s)))) {
				return
			}
		}
	}
}

// Judge decides how to handle inputs that break Redis. Its answers must depend only on the sequence of questions.
type Judge interface {
	Decide(*Suspect) Response
}

// Suspect is an input about which [Config].Judge is asked: once per packet, and once for each unsafe effect that was not foreseen from a
// packet.
type Suspect struct {
	Now    Time
	Unsafe UnsafeSet
	// Rule, Link, Type and Sender are those of [Mark].
	Rule   bus.Rule
	Link   LinkID
	Type   bus.Type
	Sender bus.ID
	// Late is set if a packet that was defended against still does something unsafe.
	Late bool
}

// decide asks the judge about the frame being processed, or about an effect without a frame.
func (n *Node) decide(found UnsafeSet) Response {
	if n.judge == nil {
		if found.Has(UnsafeFrame) {
			return Refuse
		}
		return Defend
	}
	s := Suspect{Now: n.now, Unsafe: found}
	if found.Has(UnsafeFrame) {
		s.Rule = n.frame.rule
	}
	s.Late = n.frame.foreseen != 0
	if f := n.frame.frame; f != nil {
		s.Link, s.Type, s.Sender = n.frame.link, frameType(f), frameSender(f)
	}
	r := n.judge(&s)
	if r == Allow && !found.Survived() {
		return Refuse
	}
	return r
}

// Foresee returns the rules that a frame would match on a link, judging by its bytes and by what is known of its sender. It changes
// nothing. Rules that depend on slots and epochs show only when the frame is processed.
func (n *Node) Foresee(id LinkID, frame []byte) UnsafeSet {
	l := n.links[id]
	if l == nil || len(frame) < bus.HeaderLen {
		return 0
	}
	v := bus.CheckFiltered(frame, n.set.DropPacketFilter)
	if v.Action != bus.Accept && !answeredRegardless(v.Rule) {
		if n.readsBeyond(l, frame, v.Rule) {
			return 1 << UnsafeFrame
		}
		return 0
	}
	pkt, err := n.dec.Decode(frame)
	if err != nil {
		return 1 << UnsafeLayout
	}
	sender := n.senderOf(l, pkt)
	if v.Action != bus.Accept && sender != nil {
		return 1 << UnsafeFrame
	}
	return n.foresee(l, sender, pkt)
}

// foresee is Foresee for a well-formed packet. It is cheap when nothing is wrong: it looks up no node and does not check names that are
// already known.
func (n *Node) foresee(l *link, sender *peer, pkt *bus.Packet) (found UnsafeSet) {
	body, ok := pkt.Body.(*bus.Ping)
	if !ok {
		if m, isModule := pkt.Body.(*bus.Module); isModule && sender != nil && m.Type == lastModuleType {
			found.add(UnsafeModuleType)
		}
		return found
	}
	stranger := sender == nil && pkt.Type == bus.TypeMeet
	if stranger && !announcedSafely(pkt) {
		found.add(UnsafeAddress)
	}
	speaker := l.peer
	if speaker == nil {
		speaker = sender // the link is about to belong to it
	}
	if stranger {
		n.foreseeGossip(l, speaker, pkt.Type, body, &found)
	}
	if !l.inbound() {
		switch {
		case l.peer.inHandshake():
			if sender == nil && !pkt.Sender.Valid() {
				found.add(UnsafeSenderID)
			} else if sender != nil && !announcedSafely(pkt) {
				found.add(UnsafeAddress)
			}
			return found
		case l.peer.id != pkt.Sender:
			return found // Redis reads no further
		}
	}
	if sender == nil {
		return found
	}
	if pkt.Type == bus.TypePing && !sender.inHandshake() && l != sender.out && !announcedSafely(pkt) {
		found.add(UnsafeAddress)
	}
	n.foreseeRole(sender, pkt, &found)
	if n.isStaleDemotion(sender, pkt) {
		return found // the rest is not read
	}
	n.foreseeGossip(l, speaker, pkt.Type, body, &found)
	n.foreseeExtensions(speaker, body, &found)
	return found
}

// foreseeRole must be kept in step with learnRole.
func (n *Node) foreseeRole(sender *peer, pkt *bus.Packet, found *UnsafeSet) {
	if sender == n.myself {
		if n.wouldChangeRole(pkt.ReplicaOf) {
			found.add(UnsafeOwnID)
		}
		return
	}
	if pkt.ReplicaOf.IsZero() {
		return
	}
	if pkt.ReplicaOf == sender.id {
		found.add(UnsafeReplicaOfItself)
		return
	}
	if sender.master != nil && sender.master.id == pkt.ReplicaOf {
		return
	}
	master := n.lookup(pkt.ReplicaOf)
	if master == nil {
		return
	}
	if !sender.isMaster() && !sender.isReplica() {
		found.add(UnsafeRolelessReplica)
	}
	if sender.isMaster() && master.shardID == sender.shardID && sender.configEpoch <= pkt.ConfigEpoch {
		return // the master gets the sender's slots and is nobody's replica
	}
	p := master
	for range n.peers {
		if p == nil {
			return
		}
		if p == sender {
			break
		}
		p = p.master
	}
	found.add(UnsafeReplicaCircle) // a new cycle through the sender, or an existing one
}

// foreseeGossip must be kept in step with handleGossip.
func (n *Node) foreseeGossip(l *link, speaker *peer, t bus.Type, body *bus.Ping, found *UnsafeSet) {
	odd, dialled := false, !l.inbound()
	for i := range body.Gossip {
		g := &body.Gossip[i]
		odd = odd || g.Flags.Any(bus.FlagMyself) || !ipSafe(&g.IP, bus.IPLen) || dialled && g.ID == l.peer.id
	}
	if !odd || n.lookupGossip(body.Gossip) > 0 {
		return
	}
	for i, p := range n.about {
		g := &body.Gossip[i]
		switch {
		case g.Flags.Any(bus.FlagNoAddr) || p == n.myself:
		case p == nil:
			first := firstAbout(body.Gossip[:i], g.ID)
			if speaker == nil || n.forgotten(g.ID) || first != nil && (!first.Flags.Any(flagsFailing) || g.Flags.Any(flagsFailing)) {
				continue
			}
			if !ipSafe(&g.IP, bus.IPLen) {
				found.add(UnsafeAddress)
			} else if first == nil && g.Flags.Any(bus.FlagMyself) {
				found.add(UnsafeMyselfGossiped)
			}
		case p.out == l && t == bus.TypePong && !(p.failed() && n.recovery(p) == ""): // the PONG will have cleared its failure by then
		case !g.Flags.Any(flagsFailing) && n.needsAddress(p) && !n.hasAddress(p, g):
			if !ipSafe(&g.IP, bus.IPLen) {
				found.add(UnsafeAddress)
			} else if p.out == l {
				found.add(UnsafeLinkFreed)
			}
		}
	}
}

// firstAbout returns the entry that adds the node with this id, or nil.
func firstAbout(gossip []bus.Gossip, id bus.ID) *bus.Gossip {
	for i := range gossip {
		if g := &gossip[i]; g.ID == id && !g.Flags.Any(bus.FlagNoAddr) && ipSafe(&g.IP, bus.IPLen) {
			return g
		}
	}
	return nil
}

// foreseeExtensions must be kept in step with handleExtensions.
func (n *Node) foreseeExtensions(speaker *peer, body *bus.Ping, found *UnsafeSet) {
	for i := range body.Exts {
		switch body.Exts[i].Type {
		case bus.ExtHostname:
			if name, ok := body.ExtText(i); !ok || string(name) != speaker.hostname && !hostnameSafe(name) {
				found.add(UnsafeName)
			}
		case bus.ExtNodename:
			if name, ok := body.ExtText(i); !ok || string(name) != speaker.nodename && !nodenameSafe(name) {
				found.add(UnsafeName)
			}
		case bus.ExtForgotten:
			if id, _, ok := body.ExtForgotten(i); ok && id == speaker.id && speaker != n.myself && speaker != n.myself.master {
				found.add(UnsafeForgetsItself)
				return
			}
		case bus.ExtShardID:
			if id, ok := body.ExtID(i); !ok || id != speaker.shardID && !id.Valid() {
				found.add(UnsafeShardID)
			}
		}
	}
}

// refuse only records that a packet's sender is alive, and answers a PING.
func (n *Node) refuse(l *link, sender *peer, pkt *bus.Packet, found UnsafeSet) {
	for u := range found.All() {
		n.unsafe(u, "nothing of a packet from %s is taken", l.remote)
	}
	if sender != nil {
		sender.dataReceived = n.now
	}
	if !pkt.Type.Gossips() {
		return
	}
	if pkt.Type != bus.TypePong {
		n.sendPing(l, bus.TypePong)
	} else if !l.inbound() && !l.peer.inHandshake() && l.peer.id == pkt.Sender {
		n.handlePong(l.peer)
	}
}

// announcedSafely reports whether the address that a packet announces, if any, can be saved in nodes.conf.
func announcedSafely(pkt *bus.Packet) bool { return ipSafe(&pkt.IP, bus.IPLen-1) }

// ipSafe reports whether an address, read up to its terminator or to most bytes, can be saved in nodes.conf. One that fills the field has
// no terminator.
func ipSafe(ip *bus.IP, most int) bool {
	for _, c := range ip[:most] {
		if c == 0 {
			return true
		}
		if !addressByte(c) {
			return false
		}
	}
	return most < bus.IPLen
}
