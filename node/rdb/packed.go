package rdb

import (
	"encoding/binary"
	"strconv"

	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/node/store"
)

// unpack returns the elements of a listpack, or a description of its defect.
func unpack(b []byte) (elements [][]byte, wrong string) {
	packed, wrong := listpack.Parse(b)
	elements = make([][]byte, len(packed))
	for i, el := range packed {
		elements[i] = el.Bytes()
	}
	return elements, wrong
}

// packInts returns a set of integers as an intset. Mirrors intset.c.
func (e *Encoder) packInts(d *store.Dict) []byte {
	members := d.AppendInts(make([]int64, 0, 512)) // a constant capacity keeps an intset of the default limit on the stack
	size := 2
	if n := len(members); n > 0 {
		switch lo, hi := members[0], members[n-1]; {
		case lo < -1<<31 || hi >= 1<<31:
			size = 8
		case lo < -1<<15 || hi >= 1<<15:
			size = 4
		}
	}
	b := binary.LittleEndian.AppendUint32(e.pack, uint32(size))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(members)))
	for _, m := range members {
		b = binary.LittleEndian.AppendUint64(b, uint64(m))[:len(b)+size]
	}
	return e.reuse(b)
}

// intset returns the members of an intset, or a description of its defect. Mirrors intset.c:intsetValidateIntegrity.
func intset(b []byte) (members [][]byte, wrong string) {
	if len(b) < 8 {
		return nil, "an intset with a missing or invalid header"
	}
	size, n := uint64(binary.LittleEndian.Uint32(b)), uint64(binary.LittleEndian.Uint32(b[4:]))
	if size != 2 && size != 4 && size != 8 || n*size != uint64(len(b)-8) {
		return nil, "an intset whose size does not match its header"
	}
	last := int64(0)
	for b = b[8:]; len(b) > 0; b = b[size:] {
		v := uint64(0)
		for i := range size {
			v |= uint64(b[i]) << (8 * i)
		}
		shift := 64 - 8*size
		m := int64(v<<shift) >> shift
		if len(members) > 0 && m <= last {
			return nil, "an intset out of order"
		}
		last = m
		members = append(members, strconv.AppendInt(nil, m, 10))
	}
	return members, ""
}
