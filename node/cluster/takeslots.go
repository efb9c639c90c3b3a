package cluster

import (
	"encoding/json"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// TakeSlots makes this master the owner of slots whose keys it has imported, in an epoch above all others and without asking anyone.
// What follows is sent only when that is on disk.
type TakeSlots struct{ Slots slot.Set }

func (TakeSlots) request() {}

// handleTakeSlots mirrors what clusterAsmOnEvent does at ASM_EVENT_TAKEOVER.
func (n *Node) handleTakeSlots(r TakeSlots) Answer {
	if n.myself.isReplica() {
		return refuse("Only a master can take slots over.")
	}
	for s := range r.Slots.All() {
		n.delSlot(s)
		n.addSlot(n.myself, s)
	}
	n.bumpEpoch()
	n.saveNow()
	n.later(todoBroadcastPong)
	return ok
}

// SlotsLost reports that another master has won slots of this one, which may complete an atomic slot migration. It precedes any [DropKeys]
// for them.
type SlotsLost struct{ Slots slot.Set }

func (SlotsLost) dataOp() {}

// Owner returns the owner of a slot, or the zero ID.
func (n *Node) Owner(s uint16) bus.ID {
	if p := n.slots[s]; p != nil {
		return p.id
	}
	return bus.ID{}
}

// Resharding reports whether any slot is marked as migrating or importing.
func (n *Node) Resharding() bool { return !n.open.Empty() }

// KnowsMaster reports whether a node is a known master.
func (n *Node) KnowsMaster(id bus.ID) bool {
	p := n.lookup(id)
	return p != nil && p.isMaster()
}

// ClientAddr returns the address at which a node serves replication and migration. host is empty if it is unknown.
func (n *Node) ClientAddr(id bus.ID) (host string, port int) {
	if p := n.lookup(id); p != nil {
		return p.ip, p.clientPort(n.set.TLSReplication)
	}
	return "", 0
}

// slotsText is a request that has nothing but slots, as text.
type slotsText struct{ Slots string }

// MarshalJSON writes the slots as ranges.
func (r TakeSlots) MarshalJSON() ([]byte, error) { return json.Marshal(slotsText{r.Slots.String()}) }

// UnmarshalJSON reads what MarshalJSON writes.
func (r *TakeSlots) UnmarshalJSON(text []byte) error {
	var t slotsText
	if err := json.Unmarshal(text, &t); err != nil {
		return err
	}
	s, err := slot.Parse(t.Slots)
	r.Slots = s
	return err
}
