// Package slot maps keys to the slots of a Redis Cluster: the CRC16, the hash tag rule, and sets of the 16384 slots with their text and
// wire forms.
//
// It knows nothing of nodes, packets or sockets. A range outside of 0..16383 is rejected, never clamped.
package slot

import "bytes"

// Count is the number of slots of a cluster. Slots are numbered 0..Count-1.
const Count = 16384

// Of returns the slot of key, mirroring cluster.h:keyHashSlot: only the bytes between the first '{' and the first '}' after it are hashed,
// unless there is no such pair or it is empty.
func Of(key []byte) uint16 {
	return CRC16(HashTag(key)) % Count
}

// HashTag returns the part of key that is hashed: the hash tag, or all of key
// when it has none. The result aliases key.
func HashTag(key []byte) []byte {
	start := bytes.IndexByte(key, '{') //nolint:modernize // bytes.Cut shows in the profile of every command
	if start < 0 {
		return key
	}
	tag := key[start+1:]
	end := bytes.IndexByte(tag, '}')
	if end <= 0 {
		return key
	}
	return tag[:end]
}
