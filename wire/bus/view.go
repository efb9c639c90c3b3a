package bus

import (
	"encoding/binary"

	"github.com/slotdiff/slotdiff/slot"
)

// View reads and modifies single fields of a raw frame in place, without parsing, validating or allocating. Its methods panic if the frame
// ends before the field, so check [View.Whole] first if it may be short.
type View []byte

// Whole reports whether the frame has a complete header.
func (v View) Whole() bool { return len(v) >= HeaderLen }

func (v View) u16(off int) uint16       { return binary.BigEndian.Uint16(v[off:]) }
func (v View) setU16(off int, x uint16) { binary.BigEndian.PutUint16(v[off:], x) }
func (v View) u64(off int) uint64       { return binary.BigEndian.Uint64(v[off:]) }
func (v View) setU64(off int, x uint64) { binary.BigEndian.PutUint64(v[off:], x) }

// TotLen is the length that the frame announces.
func (v View) TotLen() uint32 { return binary.BigEndian.Uint32(v[offTotLen:]) }

// SetTotLen makes the frame announce n bytes.
func (v View) SetTotLen(n int) { binary.BigEndian.PutUint32(v[offTotLen:], uint32(n)) }

// Ver is the protocol version.
func (v View) Ver() uint16 { return v.u16(offVer) }

// SetVer sets the protocol version.
func (v View) SetVer(x uint16) { v.setU16(offVer, x) }

// Port is the sender's client port.
func (v View) Port() uint16 { return v.u16(offPort) }

// SetPort sets the sender's client port.
func (v View) SetPort(x uint16) { v.setU16(offPort, x) }

// Type is the message type.
func (v View) Type() Type { return Type(v.u16(offType)) }

// SetType sets the message type.
func (v View) SetType(t Type) { v.setU16(offType, uint16(t)) }

// Count is the number of gossip entries that the header announces.
func (v View) Count() int { return int(v.u16(offCount)) }

// SetCount sets the number of gossip entries.
func (v View) SetCount(n int) { v.setU16(offCount, uint16(n)) }

// CurrentEpoch is the sender's cluster epoch.
func (v View) CurrentEpoch() uint64 { return v.u64(offCurrentEpoch) }

// SetCurrentEpoch sets the sender's cluster epoch.
func (v View) SetCurrentEpoch(x uint64) { v.setU64(offCurrentEpoch, x) }

// ConfigEpoch is the sender's config epoch, or its master's.
func (v View) ConfigEpoch() uint64 { return v.u64(offConfigEpoch) }

// SetConfigEpoch sets the sender's config epoch.
func (v View) SetConfigEpoch(x uint64) { v.setU64(offConfigEpoch, x) }

// Offset is the sender's replication offset.
func (v View) Offset() uint64 { return v.u64(offOffset) }

// SetOffset sets the sender's replication offset.
func (v View) SetOffset(x uint64) { v.setU64(offOffset, x) }

// Sender is the sender's id.
func (v View) Sender() ID { return ID(v[offSender:]) }

// SetSender sets the sender's id.
func (v View) SetSender(id ID) { copy(v[offSender:], id[:]) }

// SlotBytes returns the sender's slot map. The result aliases the frame.
func (v View) SlotBytes() []byte { return v[offSlots : offSlots+SlotsLen] }

// SetSlots sets the sender's slots.
func (v View) SetSlots(s *slot.Set) { s.AppendWire(v[offSlots:offSlots]) }

// ReplicaOf is the id of the sender's master.
func (v View) ReplicaOf() ID { return ID(v[offReplicaOf:]) }

// SetReplicaOf sets the id of the sender's master.
func (v View) SetReplicaOf(id ID) { copy(v[offReplicaOf:], id[:]) }

// Extensions is the number of extensions that the header announces.
func (v View) Extensions() int { return int(v.u16(offExtensions)) }

// SetExtensions sets the number of extensions.
func (v View) SetExtensions(n int) { v.setU16(offExtensions, uint16(n)) }

// CPort is the sender's bus port.
func (v View) CPort() uint16 { return v.u16(offCPort) }

// SetCPort sets the sender's bus port.
func (v View) SetCPort(x uint16) { v.setU16(offCPort, x) }

// Flags are the sender's.
func (v View) Flags() NodeFlags { return NodeFlags(v.u16(offFlags)) }

// SetFlags sets the sender's flags.
func (v View) SetFlags(f NodeFlags) { v.setU16(offFlags, uint16(f)) }

// SetState sets the cluster state in the sender's view.
func (v View) SetState(s State) { v[offState] = byte(s) }

// ClearMFlags clears message flags of byte 0.
func (v View) ClearMFlags(flags byte) { v[offMFlags] &^= flags }

// CopyAddress makes the sender's address and ports those of another frame.
func (v View) CopyAddress(from View) {
	v.SetPort(from.Port())
	copy(v[offIP:offIP+IPLen], from[offIP:])
	copy(v[offPPort:offFlags], from[offPPort:])
}

// GossipEnd returns the end offset of the gossip entries that the header announces, which may be beyond the frame.
func (v View) GossipEnd() int { return HeaderLen + v.Count()*GossipLen }

// Entries returns the number of gossip entries that are both announced and complete.
func (v View) Entries() int { return min(v.Count(), (len(v)-HeaderLen)/GossipLen) }

// Entry returns gossip entry i, which must be complete.
func (v View) Entry(i int) EntryView { return EntryView(v[HeaderLen+i*GossipLen:][:GossipLen]) }

// EntryView is [View] for one gossip entry.
type EntryView []byte

// ID is that of the node which the entry is about.
func (e EntryView) ID() ID { return ID(e) }

// Port is the node's client port.
func (e EntryView) Port() uint16 { return binary.BigEndian.Uint16(e[offGossipPort:]) }

// SetPort sets the node's client port.
func (e EntryView) SetPort(x uint16) { binary.BigEndian.PutUint16(e[offGossipPort:], x) }

// CPort is the node's bus port.
func (e EntryView) CPort() uint16 { return binary.BigEndian.Uint16(e[offGossipCPort:]) }

// SetCPort sets the node's bus port.
func (e EntryView) SetCPort(x uint16) { binary.BigEndian.PutUint16(e[offGossipCPort:], x) }

// Flags are the node's in the sender's view.
func (e EntryView) Flags() NodeFlags { return NodeFlags(binary.BigEndian.Uint16(e[offGossipFlags:])) }

// SetFlags sets the node's flags.
func (e EntryView) SetFlags(f NodeFlags) { binary.BigEndian.PutUint16(e[offGossipFlags:], uint16(f)) }

// IsAddress reports whether byte i of a packet with gossip belongs to an address or a port that its receiver could dial.
func IsAddress(i int) bool {
	if i >= HeaderLen {
		i = (i - HeaderLen) % GossipLen
		return i >= offGossipIP && i < offGossipUnused
	}
	return i >= offPort && i < offType || i >= offIP && i < offExtensions || i >= offPPort && i < offFlags
}
