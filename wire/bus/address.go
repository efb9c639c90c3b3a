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

// Ports returns every port that a frame announces, for its sender and in its gossip. Like [Addresses], it ignores whether the frame passes [Check].
func Ports(frame []byte) (ports []uint16) {
	for i := range Addresses(frame) {
		fields := frame
		offsets := []int{offPort, offCPort, offPPort}
		if i != OfSender {
			fields = frame[HeaderLen+i*GossipLen:]
			offsets = []int{offGossipPort, offGossipCPort, offGossipPPort}
		}
		for _, off := range offsets {
			ports = append(ports, binary.BigEndian.Uint16(fields[off:]))
		}
	}
	return ports
}
