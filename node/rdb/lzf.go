package rdb

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// The limits of LZF: the lengths of a literal run and of a back reference, and a reference's distance.
const (
	lzfLiterals = 1 << 5
	lzfBack     = 1 << 13
	lzfRef      = 1<<8 + 1<<3
	lzfHashBits = 16
)

// compressor holds the hash table of compress. The zero compressor is ready to use.
type compressor struct {
	seen [1 << lzfHashBits]uint32 // by hash of three bytes: base + their last offset; values up to base are empty
	base uint32
}

// compress appends b in LZF to out; ok is false where that takes more than limit bytes. It finds the references that liblzf
// with its default settings finds, so that a DUMP has the bytes of Redis. Mirrors lzf_c.c:lzf_compress.
func (z *compressor) compress(out, b []byte, limit int) (packed []byte, ok bool) {
	if len(b) < 3 || limit < 1 || len(b) > math.MaxInt32 {
		return out, false
	}
	if z.base > math.MaxUint32-uint32(len(b)) {
		*z = compressor{}
	}
	base := z.base // an entry for the first offset counts as empty, as in liblzf
	z.base += uint32(len(b))
	start := len(out)
	pending, i := 0, 1 // b[pending:i] are literals that have not been appended; the first byte always is one
	for i < len(b)-2 {
		next := threeAt(b, i)
		slot := &z.seen[lzfHash(next)]
		known, ref := *slot > base, int(*slot-base)
		*slot = base + uint32(i)
		back := i - ref - 1
		if !known || back >= lzfBack || threeAt(b, ref) != next {
			i++
			continue
		}
		if out = appendLiterals(out, b[pending:i]); len(out)-start+4 >= limit {
			return out[:start], false
		}
		n := matching(b, ref, i)
		if code := n - 2; code < 7 {
			out = append(out, byte(back>>8+code<<5), byte(back))
		} else {
			out = append(out, byte(back>>8+7<<5), byte(code-7), byte(back))
		}
		i += n
		pending = i
		if i < len(b)-2 {
			last := binary.BigEndian.Uint32(b[i-2 : i+2])
			z.seen[lzfHash(last>>8)] = base + uint32(i-2)
			z.seen[lzfHash(last)] = base + uint32(i-1)
		}
	}
	if n := i - pending; len(out)-start+n+n/lzfLiterals+4 > limit {
		return out[:start], false
	}
	return appendLiterals(out, b[pending:]), true
}

// threeAt returns the three bytes at an offset as a number. The offset must not be zero.
func threeAt(b []byte, i int) uint32 { return binary.BigEndian.Uint32(b[i-1:i+3]) & (1<<24 - 1) }

// lzfHash hashes the lowest three bytes of v.
func lzfHash(v uint32) uint32 { return (v>>(24-lzfHashBits) - v*5) & (1<<lzfHashBits - 1) }

// appendLiterals appends b in runs, each after its length.
func appendLiterals(out, b []byte) []byte {
	if len(b) == 1 { // the usual case between two references, which is not worth a call to copy
		return append(out, 0, b[0])
	}
	for len(b) > 0 {
		n := min(len(b), lzfLiterals)
		out, b = append(append(out, byte(n-1)), b[:n]...), b[n:]
	}
	return out
}

// matching returns the length of the common prefix at two offsets whose first three bytes match. If 16 more bytes remain, liblzf compares
// them without a bounds check, and so may find a longer match than it otherwise would.
func matching(b []byte, ref, at int) int {
	n, most := 3, min(len(b)-at-2, lzfRef)
	if most > 16 {
		most = max(most, n+16)
	}
	for ; n+8 <= most; n += 8 {
		if differ := binary.LittleEndian.Uint64(b[ref+n:ref+n+8]) ^ binary.LittleEndian.Uint64(b[at+n:at+n+8]); differ != 0 {
			return n + bits.TrailingZeros64(differ)/8
		}
	}
	for n < most && b[ref+n] == b[at+n] {
		n++
	}
	return n
}

// expand undoes compress. The result must be size bytes long. Memory grows with the input, not with size.
func expand(b []byte, size uint64) ([]byte, bool) {
	if size > uint64(len(b))*lzfRef {
		return nil, false
	}
	out := make([]byte, 0, size)
	for len(b) > 0 {
		ctrl := int(b[0])
		b = b[1:]
		if ctrl < lzfLiterals {
			if len(b) < ctrl+1 || len(out)+ctrl+1 > cap(out) {
				return nil, false
			}
			out = append(out, b[:ctrl+1]...)
			b = b[ctrl+1:]
			continue
		}
		n := ctrl >> 5
		if n == 7 {
			if len(b) == 0 {
				return nil, false
			}
			n += int(b[0])
			b = b[1:]
		}
		if len(b) == 0 {
			return nil, false
		}
		from := len(out) - (ctrl&31)<<8 - int(b[0]) - 1
		b = b[1:]
		if from < 0 || len(out)+n+2 > cap(out) {
			return nil, false
		}
		for i := range n + 2 {
			out = append(out, out[from+i])
		}
	}
	return out, uint64(len(out)) == size
}
