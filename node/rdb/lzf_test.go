package rdb

import (
	"bytes"
	"hash/crc64"
	"math"
	"math/rand/v2"
	"testing"
)

// repetitive returns up to size random bytes, in which earlier ones recur.
func repetitive(r *rand.Rand, size int) (b []byte) {
	letters, repeats := 1+r.IntN(256), r.IntN(30)
	for size = r.IntN(size); len(b) < size; {
		if len(b) == 0 || r.IntN(100) >= repeats {
			b = append(b, byte(r.IntN(letters)))
			continue
		}
		from := r.IntN(len(b))
		for i := range r.IntN(2 << r.IntN(9)) {
			b = append(b, b[from+i])
		}
	}
	return b[:size]
}

// The limits lie around the size of the result, where the two must give up alike.
func TestCompressAsBytewise(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var fast, simple compressor
	for range 1000 {
		b := repetitive(r, 4<<r.IntN(13))
		full, _ := simple.compressBytewise(nil, b, math.MaxInt)
		for limit := len(full) - 1; limit < len(full)+6; limit++ {
			want, wantOK := simple.compressBytewise(nil, b, limit)
			if got, ok := fast.compress(nil, b, limit); ok != wantOK || !bytes.Equal(got, want) {
				t.Fatalf("%x within %d bytes: got %x, want %x", b, limit, got, want)
			}
		}
	}
}

func TestChecksumAsLibrary(t *testing.T) {
	r, table := rand.New(rand.NewPCG(1, 2)), crc64.MakeTable(jones)
	for range 200 {
		sum, b := r.Uint64(), repetitive(r, 100)
		if got, want := checksum(sum, b), ^crc64.Update(^sum, table, b); got != want {
			t.Fatalf("%x after %x: got %x, want %x", b, sum, got, want)
		}
	}
}

// compressBytewise is compress in the steps of liblzf, one byte at a time.
func (z *compressor) compressBytewise(out, b []byte, limit int) (packed []byte, ok bool) {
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
		n := matchingBytewise(b[ref:], b[i:])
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

func matchingBytewise(ref, at []byte) int {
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
