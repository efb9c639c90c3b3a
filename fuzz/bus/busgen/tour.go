package busgen

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A case sends its packet from one sender to a node in one role. The tour sends every known packet, unchanged, in all combinations of sender and
// role.

// role is the role that the node under test has in the cluster, such as a master with slots or a replica.
type role int

const (
	emptyMaster role = iota
	master
	masterOfQ
	replicaOfP
	roles
)

// legPackets is the greatest number of known packets in a leg. It bounds how much state earlier packets leave behind for later ones.
const legPackets = 96

// Leg is a part of the tour: some known packets, from one sender to a node in one role.
type Leg struct {
	role role
	// sender is the peer that sends the packets: the master p, the replica q, or u, which the node has never met.
	sender  int
	packets []*seed
}

// Tour returns all legs, in a fixed order. Together they send every known packet from every sender to a node in every role.
var Tour = sync.OnceValue(func() (legs []Leg) {
	for packets := range slices.Chunk(knownPackets(), legPackets) {
		for r := range roles {
			for _, sender := range []int{ActorP, ActorQ, ActorU} {
				legs = append(legs, Leg{r, sender, packets})
			}
		}
	}
	return legs
})

// knownPackets returns the captured packets, the packets that the suite's cases send, and the packets of the unsafe cases, which may be harmless
// with another sender or role. It leaves out packets that do not parse.
func knownPackets() []*seed {
	list, err := quirks.Load()
	if err != nil {
		panic("busgen: " + err.Error())
	}
	unsafe, err := list.Cases()
	if err != nil {
		panic("busgen: " + err.Error())
	}
	return slices.DeleteFunc(slices.Concat(seeds(), seedsOf(unsafe)), func(s *seed) bool { return s.packet == nil })
}

// Packets returns the number of known packets in the leg.
func (l Leg) Packets() int { return len(l.packets) }

// Travel returns the next episode of a leg, which is a list of known packets for a node in one role. The episode ends early if a packet changes that
// role. As in any compared episode, a packet that would break Redis is held back. rest(i) returns the packets that are left if the episode has run
// up to its op i. That is always fewer than leg has, so a loop over the rest ends.
func (o Options) Travel(leg Leg) (e *Episode, rest func(op int) Leg) {
	g := newGenerator(fromSeed(0), o)
	g.e.Met = []int{ActorP, ActorQ}
	var firstOps []int
	if e = g.guarded(func(p *guard.Progress) { firstOps = g.travel(leg, p) }); e.Fault != nil {
		return e, func(int) Leg { return Leg{} }
	}
	return e, func(op int) Leg {
		begun, _ := slices.BinarySearch(firstOps, op+1)
		if op >= len(e.Ops)-1 { // the last packets may have been held back
			begun = len(firstOps)
		}
		return Leg{leg.role, leg.sender, leg.packets[max(1, begun):]}
	}
}

// travel generates the ops of a leg. For each packet that it has taken from the leg, it returns the index of the packet's first op.
func (g *generator) travel(leg Leg, p *guard.Progress) (firstOps []int) {
	g.begin(p)
	g.assume(leg.role)
	before := g.ownRole()
	for _, s := range leg.packets {
		firstOps = append(firstOps, len(g.e.Ops))
		if g.sendKnown(Link{leg.sender, Out}, s); g.done || g.ownRole() != before {
			break
		}
	}
	g.end()
	return firstOps
}

// assume generates the ops that put the node under test in the role r. The peer p is a master with slots. The peer q is a replica of the node if r
// is masterOfQ, and otherwise a replica of p.
func (g *generator) assume(r role) {
	if r == master || r == masterOfQ {
		g.addSlots()
	}
	p, q := &g.self[ActorP], &g.self[ActorQ]
	p.Slots, p.ConfigEpoch, p.CurrentEpoch = slots(5000, 5099), 2, 3
	q.Flags, q.CurrentEpoch = bus.FlagReplica|bus.FlagMyself, p.CurrentEpoch
	if r == masterOfQ {
		q.ReplicaOf, q.Slots = NodeID, slots(0, 199)
	} else {
		q.ReplicaOf, q.Slots, q.ConfigEpoch = ActorIDs[ActorP], p.Slots, p.ConfigEpoch
	}
	for _, a := range g.e.Met {
		g.try(Op{Do: DoDial, Link: Link{a, Out}})
		g.try(g.valid(Link{a, Out}, bus.TypePing))
	}
	if r == replicaOfP {
		g.try(Op{Do: DoAdmin, Args: []string{"CLUSTER", "REPLICATE", string(ActorIDs[ActorP][:])}})
	}
}

// standing is the part of a node's state that defines its role.
type standing struct {
	isReplica, hasSlots bool
	master              bus.ID
}

func (g *generator) ownRole() standing {
	own, _ := g.sched.n.See(NodeID)
	return standing{own.Flags&bus.FlagReplica != 0, own.Slots != nil && !own.Slots.Empty(), own.Master}
}

// sendKnown sends a known packet. A node reads only the header of a PING or PONG from a stranger (a peer that it has not met), so a stranger also
// sends such a packet as a MEET. Each packet gets a new link, on which a stranger is still unknown. The next packet waits until the node has
// processed this one.
func (g *generator) sendKnown(l Link, s *seed) {
	types := []bus.Type{s.packet.Type}
	if l.Actor == ActorU && s.packet.Type.Gossips() {
		types = slices.Compact(append(types, bus.TypeMeet))
	}
	for _, t := range types {
		g.try(Op{Do: DoDial, Link: l})
		p := g.fromSeed(s, l.Actor)
		if p.Type = t; t == bus.TypeMeet && l.Actor == ActorU {
			p.Port, p.CPort = deadPort, deadPort
		}
		g.try(Op{Link: l, Frame: g.frame(p.Seal()), plan: plan{seed: -1, typ: t, field: noFields, disruption: -1}})
	}
}
