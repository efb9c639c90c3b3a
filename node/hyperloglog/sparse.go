package hyperloglog

import (
	"fmt"
	"slices"
	"strings"
)

// The opcodes of a sparse HLL: 00llllll is a run of l+1 zeros, 01llllll llllllll is a long run of zeros, and 1vvvvvll is l+1 registers of
// rank v+1.
const (
	longRun   = 0x40
	rankRun   = 0x80
	maxZeros  = 64 // the length of a short run of zeros
	maxRanks  = 4  // the length of a run with a rank
	maxSparse = 32 // the highest rank
)

// run is one opcode of a sparse HLL.
type run struct {
	length int
	rank   byte // zero for a run of zeros
	bytes  int
}

// extentAt returns how many registers the run at an offset covers, and its size. If the second byte of a long run is missing it reads 0, as
// Redis reads the string's terminator.
func (h HLL) extentAt(at int) (length, bytes int) {
	b := int(h[at])
	switch {
	case b >= rankRun:
		return b&3 + 1, 1
	case b < longRun:
		return b + 1, 1
	case at+1 < len(h):
		length = int(h[at+1])
	}
	return b&0x3f<<8 + length + 1, 2
}

func (h HLL) rankAt(at int) byte {
	if h[at] < rankRun {
		return 0
	}
	return h[at]>>2&0x1f + 1
}

// runAt decodes the run at an offset.
func (h HLL) runAt(at int) run {
	length, bytes := h.extentAt(at)
	return run{length: length, rank: h.rankAt(at), bytes: bytes}
}

// runs calls f for every run. It returns false unless they cover exactly all registers.
func (h HLL) runs(f func(from, length int, rank byte)) (ok bool) {
	from := 0
	for at := headerSize; at < len(h); {
		length, bytes := h.extentAt(at)
		if from+length > Registers {
			return false
		}
		f(from, length, h.rankAt(at))
		from += length
		at += bytes
	}
	return from == Registers
}

func appendZeros(b []byte, n int) []byte {
	switch n--; {
	case n < 0:
		return b
	case n < maxZeros:
		return append(b, byte(n))
	default:
		return append(b, longRun|byte(n>>8), byte(n))
	}
}

func appendRanks(b []byte, rank byte, n int) []byte {
	if n == 0 {
		return b
	}
	return append(b, rankRun|(rank-1)<<2|byte(n-1))
}

// raiseSparse mirrors hyperloglog.c:hllSparseSet.
func (h HLL) raiseSparse(register int, rank byte, limit int) (_ HLL, changed, ok bool) {
	if rank > maxSparse {
		return h.promote(register, rank)
	}
	at, before, first := headerSize, headerSize, 0
	for at < len(h) {
		length, bytes := h.extentAt(at)
		if register < first+length {
			break
		}
		before, at, first = at, at+bytes, first+length
	}
	if at >= len(h) {
		return h, false, false
	}
	r := h.runAt(at)
	if r.rank >= rank {
		return h, false, true
	}
	behind := first + r.length - 1 - register
	var buf [5]byte
	now := buf[:0]
	if r.rank == 0 {
		now = appendZeros(now, register-first)
		now = appendRanks(now, rank, 1)
		now = appendZeros(now, behind)
	} else {
		now = appendRanks(now, r.rank, register-first)
		now = appendRanks(now, rank, 1)
		now = appendRanks(now, r.rank, behind)
	}
	if more := len(now) - r.bytes; more > 0 && len(h)+more > limit {
		return h.promote(register, rank)
	}
	h = slices.Replace(h, at, min(at+r.bytes, len(h)), now...)
	h = h.join(before)
	h.Outdate()
	return h, true, true
}

// join merges adjacent runs of the same rank, among the five runs that start at an offset.
func (h HLL) join(at int) HLL {
	for range 5 {
		if at >= len(h) {
			break
		}
		r := h.runAt(at)
		if r.rank > 0 && at+1 < len(h) {
			if next := h.runAt(at + 1); next.rank == r.rank && next.length+r.length <= maxRanks {
				h[at+1] = appendRanks(nil, r.rank, r.length+next.length)[0]
				h = slices.Delete(h, at, at+1)
				continue
			}
		}
		at += r.bytes
	}
	return h
}

// promote makes a sparse HLL dense, for a rank that it cannot hold.
func (h HLL) promote(register int, rank byte) (_ HLL, changed, ok bool) {
	if h, ok = h.MakeDense(); !ok {
		return h, false, false
	}
	return h.Raise(register, rank, 0)
}

// Runs describes a sparse HLL: z and Z are short and long runs of zeros, v a rank and how many registers have it.
func (h HLL) Runs() string {
	var words []string
	for at := headerSize; at < len(h); {
		r := h.runAt(at)
		switch at += r.bytes; {
		case r.rank > 0:
			words = append(words, fmt.Sprintf("v:%d,%d", r.rank, r.length))
		case r.bytes == 2:
			words = append(words, fmt.Sprintf("Z:%d", r.length))
		default:
			words = append(words, fmt.Sprintf("z:%d", r.length))
		}
	}
	return strings.Join(words, " ")
}
