// Package hyperloglog implements HyperLogLog with 16384 registers, in the same string format as Redis, byte for byte.
//
// A string has a 16-byte header: "HYLL", the encoding, three unused bytes, and the cached estimate, whose highest bit marks it as stale.
// After the header, a dense string has 6 bits per register, and a sparse one has runs of equal registers.
package hyperloglog

import (
	"encoding/binary"
	"math/bits"
)

const (
	// Registers is the number of registers.
	Registers = 1 << indexBits
	indexBits = 14
	rankBits  = 64 - indexBits // the bits of a hash that remain after the register index
	width     = 6              // bits of a dense register
	rankMask  = 1<<width - 1

	headerSize = 16
	denseSize  = headerSize + Registers*width/8
	estimateAt = 8

	dense  = 0
	sparse = 1
)

// HLL is a HyperLogLog string. Methods that modify it return the result, which may be a new slice.
type HLL []byte

// New returns an empty sparse HLL, whose estimate of 0 is up to date.
func New() HLL {
	h := append(make(HLL, 0, headerSize+8), "HYLL"...)
	h = append(h, sparse, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
	return appendZeros(h, Registers)
}

// Valid reports whether a string has the header and length of an HLL. It does not check the runs of a sparse one.
func Valid(s []byte) bool {
	return len(s) >= headerSize && string(s[:4]) == "HYLL" && (s[4] == sparse || s[4] == dense && len(s) == denseSize)
}

// Dense reports whether h has the dense encoding.
func (h HLL) Dense() bool { return h[4] == dense }

// Estimate returns the last estimate and whether it is up to date.
func (h HLL) Estimate() (n uint64, ok bool) {
	n = binary.LittleEndian.Uint64(h[estimateAt:])
	return n, n>>63 == 0
}

// SetEstimate caches an estimate.
func (h HLL) SetEstimate(n uint64) { binary.LittleEndian.PutUint64(h[estimateAt:], n) }

// Outdate marks the cached estimate as stale.
func (h HLL) Outdate() { h[estimateAt+7] |= 0x80 }

// Add adds an element, and reports whether a register changed. A sparse HLL that would be longer than limit bytes becomes dense. ok is
// false if h is corrupt.
func (h HLL) Add(element []byte, limit int) (_ HLL, changed, ok bool) {
	register, rank := locate(element)
	return h.Raise(register, rank, limit)
}

// Raise is Add for an element whose register and rank are known.
func (h HLL) Raise(register int, rank byte, limit int) (_ HLL, changed, ok bool) {
	if h.Dense() {
		return h, h.raiseRegister(register, rank), true
	}
	return h.raiseSparse(register, rank, limit)
}

// locate returns an element's register and rank: the number of trailing zeros in the rest of its hash, plus one. Mirrors
// hyperloglog.c:hllPatLen.
func locate(element []byte) (register int, rank byte) {
	h := hash(element)
	return int(h % Registers), byte(bits.TrailingZeros64(h>>indexBits|1<<rankBits) + 1)
}

// hash is MurmurHash64A with the seed of Redis.
func hash(b []byte) uint64 {
	const m, r = 0xc6a4a7935bd1e995, 47
	h := 0xadc83b19 ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := binary.LittleEndian.Uint64(b) * m
		k ^= k >> r
		h ^= k * m
		h *= m
	}
	if len(b) > 0 {
		var last [8]byte
		copy(last[:], b)
		h ^= binary.LittleEndian.Uint64(last[:])
		h *= m
	}
	h ^= h >> r
	h *= m
	return h ^ h>>r
}

// window returns the two bytes of a dense HLL that end with a register, and the register's lowest bit in them.
func (h HLL) window(i int) (b []byte, shift uint) {
	bit := uint(headerSize*8 + i*width)
	first := (bit+width-1)/8 - 1
	return h[first : first+2], (bit - first*8) % 16
}

// register returns a register of a dense HLL.
func (h HLL) register(i int) byte {
	b, shift := h.window(i)
	return byte(binary.LittleEndian.Uint16(b)>>shift) & rankMask
}

// raiseRegister raises a register of a dense HLL to at least a rank, and reports whether it was lower.
func (h HLL) raiseRegister(i int, rank byte) bool {
	b, shift := h.window(i)
	old := binary.LittleEndian.Uint16(b)
	raised := max(old, old&^(rankMask<<shift)|uint16(rank)<<shift)
	binary.LittleEndian.PutUint16(b, raised)
	return raised != old
}

// MakeDense converts a sparse HLL to the dense encoding. ok is false if h is corrupt.
func (h HLL) MakeDense() (_ HLL, ok bool) {
	if h.Dense() {
		return h, true
	}
	out := make(HLL, denseSize)
	copy(out, h[:headerSize])
	out[4] = dense
	if !out.raiseToRuns(h) {
		return h, false
	}
	return out, true
}

// Registers returns all registers of a dense HLL.
func (h HLL) Registers() []byte {
	out := make([]byte, Registers)
	for i := range out {
		out[i] = h.register(i)
	}
	return out
}
