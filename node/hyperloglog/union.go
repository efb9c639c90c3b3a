package hyperloglog

import "encoding/binary"

// Union holds the highest rank of every register, in the layout of a dense HLL. The zero Union is empty.
type Union struct {
	dense  [denseSize]byte
	filled bool // a register may be above zero
}

// Dense registers are handled eight at a time, in the low 48 bits of a word.
const (
	groups     = Registers / 8
	groupBytes = width
	topBits    = 0x820820820820 // the highest bit of each register of a group
)

// group returns eight registers of a dense HLL. The word that it reads ends with them, so that the last group is in bounds.
func group(h *[denseSize]byte, g int) uint64 {
	return binary.LittleEndian.Uint64(h[headerSize+g*groupBytes-2:]) >> 16
}

// higher returns the larger of each pair of registers in two groups.
func higher(a, b uint64) uint64 {
	lowAtLeast := (a | topBits) - (b &^ topBits) // no register borrows from the next
	atLeast := (lowAtLeast ^ (lowAtLeast^a)&(a^b)) & topBits
	return b ^ (a^b)&(atLeast<<1-atLeast>>(width-1))
}

func (u *Union) hll() HLL { return u.dense[:] }

// Merge adds an HLL. It returns false if h is corrupt.
func (u *Union) Merge(h HLL) (ok bool) {
	switch {
	case !h.Dense():
		u.filled = true
		return u.hll().raiseToRuns(h)
	case u.filled:
		raiseGroups(&u.dense, (*[denseSize]byte)(h))
	default:
		u.dense, u.filled = [denseSize]byte(h), true
	}
	return true
}

// raiseGroups raises each register of to, if from has a higher rank there. It runs backward, so that it never reads a word that overlaps
// what it has just written, which would stall the processor.
func raiseGroups(to, from *[denseSize]byte) {
	for g := groups - 1; g >= 0; g-- {
		v, at := higher(group(to, g), group(from, g)), headerSize+g*groupBytes
		binary.LittleEndian.PutUint32(to[at:], uint32(v))
		binary.LittleEndian.PutUint16(to[at+4:], uint16(v>>32))
	}
}

// raiseToRuns raises each register of a dense HLL, if a sparse HLL has a higher rank there. It returns false if the sparse HLL is corrupt.
func (h HLL) raiseToRuns(of HLL) (ok bool) {
	return of.runs(func(from, length int, rank byte) {
		for i := from; rank > 0 && i < from+length; i++ {
			h.raiseRegister(i, rank)
		}
	})
}

// RaiseTo raises every register to its value in a union into which h has been merged. A sparse HLL that would be longer than limit bytes becomes
// dense.
func (h HLL) RaiseTo(u *Union, limit int) HLL {
	if !h.Dense() {
		var own Union
		own.Merge(h)
		for g := 0; g < groups && !h.Dense(); g++ {
			if group(&u.dense, g) == group(&own.dense, g) {
				continue
			}
			for i := 8 * g; i < 8*(g+1); i++ {
				if rank := u.hll().register(i); rank > own.hll().register(i) {
					h, _, _ = h.Raise(i, rank, limit)
				}
			}
		}
	}
	if h.Dense() {
		copy(h[headerSize:], u.dense[headerSize:])
	}
	return h
}
