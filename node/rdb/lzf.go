package rdb

import "math"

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
	hash := func(i int) uint32 {
		h := uint32(b[i])<<16 | uint32(b[i+1])<<8 | uint32(b[i+2])
		return (h>>(24-lzfHashBits) - h*5) & (1<<lzfHashBits - 1)
	}
	start := len(out)
	out = append(out, 0) // the length of the first run
	lit := 0             // bytes of the run
	literal := func(c byte) {
		out = append(out, c)
		if lit++; lit == lzfLiterals {
			out[len(out)-lit-1] = byte(lit - 1)
			lit = 0
			out = append(out, 0)
		}
	}
	i := 0
	for i < len(b)-2 {
		slot := &z.seen[hash(i)]
		known, ref := *slot > base, int(*slot-base)
		*slot = base + uint32(i)
		back := i - ref - 1
		if !known || back >= lzfBack || b[ref] != b[i] || b[ref+1] != b[i+1] || b[ref+2] != b[i+2] {
			if len(out)-start >= limit {
				return out[:start], false
			}
			literal(b[i])
			i++
			continue
		}
		if len(out)-start-b2i(lit == 0)+4 >= limit {
			return out[:start], false
		}
		if lit == 0 {
			out = out[:len(out)-1]
		} else {
			out[len(out)-lit-1] = byte(lit - 1)
		}
		n := matching(b[ref:], b[i:])
		if code := n - 2; code < 7 {
			out = append(out, byte(back>>8+code<<5), byte(back))
		} else {
			out = append(out, byte(back>>8+7<<5), byte(code-7), byte(back))
		}
		lit = 0
		out = append(out, 0)
		if i += n; i >= len(b)-2 {
			break
		}
		z.seen[hash(i-2)] = base + uint32(i-2)
		z.seen[hash(i-1)] = base + uint32(i-1)
	}
	if len(out)-start+3 > limit {
		return out[:start], false
	}
	for ; i < len(b); i++ {
		literal(b[i])
	}
	if lit == 0 {
		return out[:len(out)-1], true
	}
	out[len(out)-lit-1] = byte(lit - 1)
	return out, true
}

// matching returns the length of the common prefix of two texts whose first three bytes match. If 16 more bytes remain, liblzf compares
// them without a bounds check, and so finds a match one byte longer than it otherwise would.
func matching(ref, at []byte) int {
	n, most := 2, min(len(at)-2, lzfRef)
	if most > 16 {
		for n < 18 {
			if n++; ref[n] != at[n] {
				return n
			}
		}
	}
	for n++; n < most && ref[n] == at[n]; {
		n++
	}
	return n
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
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
