package store

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// page holds a sequence of items in one allocation without pointers. A nil page is empty.
//
//	| count | packed | length item | length item | ... | free | ... offset 1 | offset 0 |
//	0                                                 len                              cap
//
// The count, the offsets and [page.packedSize] have two bytes, and a length is a uvarint.
//
// Items are only ever appended, and the offsets give their order. An item's bytes therefore never change, and stay valid for a caller after
// the item is deleted.
type page []byte

const (
	headBytes   = 4
	offsetBytes = 2
)

// newPage returns an empty page with room for items of the given total [cost].
func newPage(room int) page { return slices.Grow(page(nil), headBytes+room)[:headBytes] }

// cost returns the bytes that an item of a size takes in a page.
func cost(size int) int { return offsetBytes + uvarintLen(size) + size }

func uvarintLen(n int) int { return (bits.Len(uint(n)|1) + 6) / 7 }

// cutLength splits off a leading uvarint.
func cutLength(b []byte) (n int, rest []byte) {
	for i := 0; ; i++ {
		if n |= int(b[i]&0x7f) << (7 * i); b[i] < 0x80 {
			return n, b[i+1:]
		}
	}
}

func (p page) len() int {
	if len(p) == 0 {
		return 0
	}
	return int(binary.LittleEndian.Uint16(p))
}

// setLen is part of every change. It also forgets the packed size.
func (p page) setLen(n int) { binary.LittleEndian.PutUint32(p, uint32(n)) }

// packedSize returns the size that the items have in Redis. It remembers the result of measure until the page changes. Readers of items on
// other goroutines do not touch those bytes.
func (p page) packedSize(measure func() int) int {
	if len(p) == 0 {
		return measure()
	}
	size := int(binary.LittleEndian.Uint16(p[2:]))
	if size != 0 {
		return size
	}
	if size = measure(); size <= math.MaxUint16 {
		binary.LittleEndian.PutUint16(p[2:], uint16(size))
	}
	return size
}

// offsets returns the bytes that locate the items [from, to).
func (p page) offsets(from, to int) []byte { return p[cap(p)-to*offsetBytes : cap(p)-from*offsetBytes] }

func (p page) item(i int) []byte {
	at := p.offset(i)
	if end := at + 1 + int(p[at]); p[at] < 0x80 { // the length has one byte
		return p[at+1 : end : end]
	}
	n, rest := cutLength(p[at:])
	return rest[:n:n]
}

func (p page) offset(i int) int {
	p, at := p[:cap(p)], cap(p)-(i+1)*offsetBytes
	return int(p[at]) | int(p[at+1])<<8
}

// cost returns the total [cost] of the items [from, to).
func (p page) cost(from, to int) (n int) {
	for i := from; i < to; i++ {
		n += cost(len(p.item(i)))
	}
	return n
}

// slice copies the items [from, to) to a new page that has room for more. It only reads p.
func (p page) slice(from, to, room int) page {
	out := newPage(p.cost(from, to) + room)
	for i := from; i < to; i++ {
		out.insert(i-from, p.item(i))
	}
	return out
}

func (p page) clone() page { return slices.Clip(slices.Clone(p[:cap(p)]))[:len(p)] }

// unshare gives the page memory of its own if another value may have the same, and clears that mark.
func (p *page) unshare(shared *bool) {
	if *shared {
		*p, *shared = p.clone(), false
	}
}

// makeRoom reports whether the page can take items of a total [cost], and moves it if necessary. It does not move if it would then hold
// more than limit bytes, which must be far below 64 KB.
func (p *page) makeRoom(room, limit int) bool {
	n := p.len()
	if end := len(*p) + room; end+n*offsetBytes <= cap(*p) && end <= math.MaxUint16 {
		return true
	}
	held := p.cost(0, n)
	if held+room > limit {
		return false
	}
	*p = p.slice(0, n, room+held/4) // the spare quarter pays for the next move
	return true
}

// open begins an item before item i. The page must have room, and the caller must append size bytes.
func (p *page) open(i, size int) {
	n := p.len()
	copy(p.offsets(i+1, n+1), p.offsets(i, n))
	binary.LittleEndian.PutUint16(p.offsets(i, i+1), uint16(len(*p)))
	p.setLen(n + 1)
	*p = binary.AppendUvarint(*p, uint64(size))
}

// insert adds a copy of item before item i. The page must have room.
func (p *page) insert(i int, item []byte) {
	p.open(i, len(item))
	*p = append(*p, item...)
}

func (p page) delete(i int) {
	n := p.len()
	copy(p.offsets(i, n-1), p.offsets(i+1, n))
	p.setLen(n - 1)
}

// remove deletes up to most items that equal item, nearest to one end first, and returns how many. A page that then has more deleted
// bytes than others moves to a smaller one.
func (p *page) remove(item []byte, most int, fromTail bool) (removed int) {
	for kept := 0; kept < p.len() && removed < most; {
		at := kept
		if fromTail {
			at = p.len() - 1 - kept
		}
		if bytes.Equal(p.item(at), item) {
			p.delete(at)
			removed++
		} else {
			kept++
		}
	}
	if n := p.len(); removed > 0 && 2*p.cost(0, n) < len(*p) {
		*p = p.slice(0, n, 0)
	}
	return removed
}

// The items of a set, hash or sorted set are pairs: the length of a name, the name, and a value.

// pairsLimit is the most bytes of pairs in a page.
const pairsLimit = 32 << 10

func pairSize(name, val int) int { return uvarintLen(name) + name + val }

func (p page) pair(i int) (name string, val []byte) {
	at := p.offset(i)
	if size, n := int(p[at]), int(p[at+1]); size < 0x80 { // both lengths have one byte
		item := p[at+2 : at+1+size : at+1+size]
		return view(item[:n]), item[n:]
	}
	n, rest := cutLength(p.item(i))
	return view(rest[:n]), rest[n:]
}

// findPair returns the position of a name, or -1.
func (p page) findPair(name string) int {
	last := len(name) - 1
	for i := range p.len() {
		at := p.offset(i)
		// Most names of short pairs are ruled out by their length or their last byte.
		if p[at] < 0x80 && (int(p[at+1]) != len(name) || last >= 0 && p[at+2+last] != name[last]) {
			continue
		}
		if found, _ := p.pair(i); found == name {
			return i
		}
	}
	return -1
}

// insertPair adds a copy of a pair before item i, and reports whether it fits.
func (p *page) insertPair(i int, name string, val []byte) bool {
	size := pairSize(len(name), len(val))
	if !p.makeRoom(cost(size), pairsLimit) {
		return false
	}
	p.open(i, size)
	*p = append(append(binary.AppendUvarint(*p, uint64(len(name))), name...), val...)
	return true
}

// pageOfPairs returns a page with copies of n pairs, if they fit one.
func pageOfPairs(n int, at func(i int) (name string, val []byte)) (p page, fits bool) {
	room := 0
	for i := range n {
		name, val := at(i)
		room += cost(pairSize(len(name), len(val)))
	}
	if room > pairsLimit {
		return nil, false
	}
	p = newPage(room)
	for i := range n {
		name, val := at(i)
		p.insertPair(i, name, val)
	}
	return p, true
}

// view returns b as a string without copying it. b must not change while the string is in use.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
