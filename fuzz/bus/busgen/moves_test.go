package busgen

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestMoveIsHeldBackOnlyFromAReferenceWithTheBug(t *testing.T) {
	wrongPong, ping := bus.View(headerOnly(ActorQ, bus.TypePong)), bus.View(headerOnly(ActorP, bus.TypePing))
	wrongPong.SetConfigEpoch(7)
	ping.SetPort(deadPort)
	ping.SetCPort(deadPort)
	out := Link{ActorP, Out}
	ops := []Op{{Link: Link{ActorP, In}, Frame: wrongPong}, {Do: DoDial, Link: out}, {Link: out, Frame: ping}}
	for _, tc := range []struct {
		reference string
		solo      bool
		held      uint64
	}{{"redis 8.6.3", false, 1}, {"valkey 9.1.2", false, 1}, {"slotnode 8.6.3", false, 0}, {"redis 8.6.3", true, 0}} {
		e := Options{Reference: oracle.ParseShort(tc.reference), Solo: tc.solo}.Compose([]int{ActorP}, ops)
		if held := e.Held[bugs.EpochOfAnotherNode]; held != tc.held || e.Packets() != 2-tc.held {
			t.Errorf("%+v: %d packets are sent, and %v held back", tc, e.Packets(), e.Held)
		}
	}
}

// Gossip can put a node in handshake, and Redis then takes 0 for the epoch in that node's packets.
func TestHandOverInAHandshakeIsHeldBack(t *testing.T) {
	send := func(actor int, h bus.Header, typ bus.Type, body bus.Body) Op {
		h.Type = typ
		return Op{Link: Link{actor, Out}, Frame: (&bus.Packet{Header: h, Body: body}).Seal().Append(nil)}
	}
	for name, tc := range map[string]struct {
		gossiped bus.NodeFlags
		own      uint64 // the node's config epoch
		joins    bool   // the sender is in the node's shard
		held     uint64
	}{
		"the bug":              {bus.FlagMaster | bus.FlagHandshake, 7, true, 1},
		"no handshake":         {bus.FlagMaster, 7, true, 0},
		"no epoch to lose":     {bus.FlagMaster | bus.FlagHandshake, 0, true, 0},
		"from a foreign shard": {bus.FlagMaster | bus.FlagHandshake, 7, false, 0},
	} {
		master := Template(ActorU)
		master.ConfigEpoch = 22
		replica := master
		replica.Flags, replica.ReplicaOf = bus.FlagReplica, NodeID
		entry := bus.Gossip{ID: master.Sender, IP: bus.IPFrom("127.0.0.1"), Port: master.Port, CPort: master.CPort, Flags: tc.gossiped}
		p := Template(ActorP)
		p.CurrentEpoch, p.ConfigEpoch = 5, 5
		ops := []Op{
			{Do: DoDial, Link: Link{ActorP, Out}},
			{Do: DoDial, Link: Link{ActorU, Out}},
			send(ActorP, p, bus.TypePing, &bus.Ping{Gossip: []bus.Gossip{entry}}),
			send(ActorP, p, bus.TypeUpdate, &bus.Update{Node: NodeID, ConfigEpoch: tc.own}),
		}
		if tc.joins {
			ops = append(ops, send(ActorU, replica, bus.TypePing, nil), send(ActorU, master, bus.TypePing, nil))
		}
		e := Options{}.Compose([]int{ActorP}, append(ops, send(ActorU, replica, bus.TypePing, nil)))
		if e.Held[bugs.ConfigEpochDecreases] != tc.held || uint64(len(e.Held)) != tc.held {
			t.Errorf("%s: %v held back, want %d", name, e.Held, tc.held)
		}
	}
}
