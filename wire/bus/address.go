package bus

import (
	"encoding/binary"
	"iter"
)

// OfSender is the index at which [Addresses] yields the sender's own address.
const OfSender = -1

// Addresses yields every address field from which a node may learn where to dial: the sender's, then that of each gossip entry, by its
// index. It ignores whether the frame passes [Check], and allocates nothing. A frame without a complete header has none.
func Addresses(frame []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		if len(frame) < HeaderLen || !yield(OfSender, frame[offIP:offIP+IPLen]) {
			return
		}
		be := binary.BigEndian
		if !Type(be.Uint16(frame[offType:])).Gossips() {
			return
		}
		entries := frame[HeaderLen:]
		for i := range int(be.Uint16(frame[offCount:])) {
			if len(entries) < GossipLen || !yield(i, entries[offGossipIP:offGossipIP+IPLen]) {
				return
			}
			entries = entries[GossipLen:]
		}
	}
}

// Ports returns the client, bus and plaintext port that go with the address which [Addresses] has yielded at index i.
func Ports(frame []byte, i int) [3]uint16 {
	be := binary.BigEndian
	if i == OfSender {
		return [3]uint16{be.Uint16(frame[offPort:]), be.Uint16(frame[offCPort:]), be.Uint16(frame[offPPort:])}
	}
	entry := frame[HeaderLen+i*GossipLen:]
	return [3]uint16{be.Uint16(entry[offGossipPort:]), be.Uint16(entry[offGossipCPort:]), be.Uint16(entry[offGossipPPort:])}
}
