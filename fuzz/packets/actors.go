package packets

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// These are the actors of an episode. The node may meet all of them except the stranger.
const (
	actorP = iota // its id sorts before that of any node
	actorQ
	actorR // its id sorts after that of any node
	actorU // the stranger, which the node never meets
	actorCount
)

var actorNames = [actorCount]string{"p", "q", "r", "u"}

// mark ends every ID in a canonical frame. Each run substitutes its own characters, because a node blacklists a forgotten ID for a minute
// and that must not affect the next run.
const mark = "c0ffee"

// These IDs appear in canonical frames. nodeID is replaced by the node's real ID, which is random. The leading digits fix how the IDs sort,
// because the smaller ID loses an epoch collision.
var (
	nodeID   = canonicalID("", "a")
	actorIDs = [actorCount]bus.ID{
		canonicalID("0000", "1"),
		canonicalID("0000", "7"),
		canonicalID("ffff", "e"),
		canonicalID("0000", "c"),
	}
	// otherIDs belong to nodes that exist only in gossip.
	otherIDs = []bus.ID{canonicalID("0000", "3"), canonicalID("ffff", "4"), canonicalID("0000", "5")}
	// idsOfNodes are all IDs that the node may know, including its own.
	idsOfNodes = append(append([]bus.ID{nodeID}, actorIDs[:]...), otherIDs...)
	// oddIDs belong to no node. The first is not hexadecimal but valid in gossip; the others are invalid.
	oddIDs = []bus.ID{
		canonicalID("", "z"),
		canonicalID("", "G"),
		bus.IDFrom("short"),
	}
)

func canonicalID(head, digit string) bus.ID {
	return bus.IDFrom(head + strings.Repeat(digit, bus.IDLen-len(head)-len(mark)) + mark)
}

// Frames contain these canonical ports until they are sent.
const (
	nodePort   = 16400
	actorPort0 = 16401 // the other actors have the following ports
	busOffset  = bus.PortIncrement
	// deadPort has no listener: it is below the range that servers get.
	deadPort = 2
)

func actorPort(a int) uint16 { return uint16(actorPort0 + a) }

// template returns the header in which an actor describes itself correctly.
func template(a int) bus.Header {
	var h bus.Header
	copy(h.Sig[:], bus.Signature)
	h.Ver = bus.Version
	h.Sender = actorIDs[a]
	h.Port, h.CPort = actorPort(a), actorPort(a)+busOffset
	h.Flags = bus.FlagMaster | bus.FlagMyself
	if a == actorR {
		// With epoch 0 it would collide with a new node, which would then bump its own.
		h.CurrentEpoch, h.ConfigEpoch = 1, 1
	}
	return h
}

// headerOnly returns a packet that consists of an actor's template.
func headerOnly(a int, t bus.Type) []byte {
	h := template(a)
	h.Type = t
	return (&bus.Packet{Header: h}).Seal().Append(nil)
}

// actorOf returns the actor with that ID, or -1.
func actorOf(id bus.ID) int {
	return slices.Index(actorIDs[:], id)
}
