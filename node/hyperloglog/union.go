package hyperloglog

import "encoding/binary"

// Union holds the highest rank of every register.
type Union [Registers]byte

// Dense registers are converted eight at a time: six bytes of an HLL are one word of a Union.
const (
	groups     = Registers / 8
	groupBytes = width
)

// widen moves the eight registers in the low 48 bits of a word to a byte each.
func widen(v uint64) uint64 {
	v = v&0x0000000000ffffff | v<<8&0x00ffffff00000000
	v = v&0x00000fff00000fff | v<<4&0x0fff00000fff0000
	return v&0x003f003f003f003f | v<<2&0x3f003f003f003f00
}

// narrow is the inverse of widen.
func narrow(v uint64) uint64 {
	v = v&0x003f003f003f003f | v&0x3f003f003f003f00>>2
	v = v&0x00000fff00000fff | v&0x0fff00000fff0000>>4
	return v&0x0000000000ffffff | v&0x00ffffff00000000>>8
}

// maxBytes returns the larger of each pair of bytes. All must be below 128.
func maxBytes(a, b uint64) uint64 {
	const high = 0x8080808080808080
	atLeast := ((a | high) - b) & high
	return b ^ (a^b)&(atLeast-atLeast>>7)
}

// Merge adds an HLL. It returns false if h is corrupt.
func (u *Union) Merge(h HLL) (ok bool) {
	if !h.Dense() {
		return h.runs(func(from, length int, rank byte) {
			for i := from; rank > 0 && i < from+length; i++ {
				u[i] = max(u[i], rank)
			}
		})
	}
	le, all := binary.LittleEndian, (*[denseSize]byte)(h)
	for g := range groups {
		packed := le.Uint64(all[headerSize+g*groupBytes-2:]) >> 16 // the word ends with the group, so that the last one is in bounds
		le.PutUint64(u[g*8:], maxBytes(le.Uint64(u[g*8:]), widen(packed)))
	}
	return true
}

// RaiseTo raises every register to its value in a union into which h has been merged. A sparse HLL that would be longer than limit bytes becomes
// dense.
func (h HLL) RaiseTo(u *Union, limit int) HLL {
	if !h.Dense() {
		var own Union
		own.Merge(h)
		for i := 0; i < Registers && !h.Dense(); i++ {
			if u[i] > own[i] {
				h, _, _ = h.Raise(i, u[i], limit)
			}
		}
	}
	if h.Dense() {
		le, all := binary.LittleEndian, (*[denseSize]byte)(h)
		for g := range groups {
			packed, to := narrow(le.Uint64(u[g*8:])), all[headerSize+g*groupBytes:][:groupBytes]
			le.PutUint32(to, uint32(packed))
			le.PutUint16(to[4:], uint16(packed>>32))
		}
	}
	return h
}
