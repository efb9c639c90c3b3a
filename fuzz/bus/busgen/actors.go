package busgen

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// These are the actors of an episode. The node may meet all of them except the stranger.
const (
	ActorP = iota // its id sorts before that of any node
	ActorQ
	actorR // its id sorts after that of any node
	ActorU // the stranger, which the node never meets
	ActorCount
)

// ActorNames are the names of the actors in a case.
var ActorNames = [ActorCount]string{"p", "q", "r", "u"}

// Mark ends every ID in a canonical frame. Each run substitutes its own characters, because a node blacklists a forgotten ID for a minute
// and that must not affect the next run.
const Mark = "c0ffee"

// These IDs appear in canonical frames. NodeID is replaced by the node's real ID. The leading digits fix how the IDs sort,
// because the smaller ID loses an epoch collision.
var (
	NodeID   = canonicalID("", "a")
	ActorIDs = [ActorCount]bus.ID{
		canonicalID("0000", "1"),
		canonicalID("0000", "7"),
		canonicalID("ffff", "e"),
		canonicalID("0000", "c"),
	}
	// OtherIDs belong to nodes that exist only in gossip.
	OtherIDs = []bus.ID{canonicalID("0000", "3"), canonicalID("ffff", "4"), canonicalID("0000", "5")}
	// idsOfNodes are all IDs that the node may know, including its own.
	idsOfNodes = append(append([]bus.ID{NodeID}, ActorIDs[:]...), OtherIDs...)
	// oddIDs belong to no node. The first is not hexadecimal but valid in gossip; the others are invalid.
	oddIDs = []bus.ID{
		canonicalID("", "z"),
		canonicalID("", "G"),
		bus.IDFrom("short"),
	}
)

func canonicalID(head, digit string) bus.ID {
	return bus.IDFrom(head + strings.Repeat(digit, bus.IDLen-len(head)-len(Mark)) + Mark)
}

// Frames contain these canonical ports until they are sent.
const (
	NodePort   = 16400
	actorPort0 = 16401 // the other actors have the following ports
	// deadPort has no listener: it is below the range that servers get.
	deadPort = 2
)

// ActorPort returns the canonical client port of an actor.
func ActorPort(a int) uint16 { return uint16(actorPort0 + a) }

// Template returns the header in which an actor describes itself correctly.
func Template(a int) bus.Header {
	var h bus.Header
	copy(h.Sig[:], bus.Signature)
	h.Ver = bus.Version
	h.Sender = ActorIDs[a]
	h.Port, h.CPort = ActorPort(a), ActorPort(a)+bus.PortIncrement
	h.Flags = bus.FlagMaster | bus.FlagMyself
	if a == actorR {
		// With epoch 0 it would collide with a new node, which would then bump its own.
		h.CurrentEpoch, h.ConfigEpoch = 1, 1
	}
	return h
}

// headerOnly returns a packet that consists of an actor's template.
func headerOnly(a int, t bus.Type) []byte {
	h := Template(a)
	h.Type = t
	return (&bus.Packet{Header: h}).Seal().Append(nil)
}

// actorOf returns the actor with that ID, or -1.
func actorOf(id bus.ID) int {
	return slices.Index(ActorIDs[:], id)
}

// Handshake returns an actor's answer to the node's MEET, and the PING that fences it.
func Handshake(a int) (pong, ping Step) {
	l := Link{a, In}
	return Step{Do: DoSend, Link: l, Frame: headerOnly(a, bus.TypePong)}, Step{Do: DoSend, Link: l, Frame: AppendFence(nil, l, nil)}
}

// Introduction is the MEET with which an actor makes itself known to a server that has no CLUSTER MEET.
func Introduction(a int) Step {
	return Step{Op: -1, Do: DoSend, Link: Link{a, Out2}, Frame: headerOnly(a, bus.TypeMeet)}
}

// ShardChannels hash to the initial slots of the node and of actors p and r. Each has its own slot, because Redis unsubscribes the channels
// of one slot in hash table order.
var ShardChannels = []string{"", "emj", "fuj", "dmk"}
