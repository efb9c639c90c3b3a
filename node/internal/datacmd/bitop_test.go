package datacmd

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func bitAt(s []byte, i int) int {
	if i/8 >= len(s) {
		return 0
	}
	return int(s[i/8] >> (7 - i%8) & 1)
}

// Every bit of a result follows from the first source's bit and the number of other sources that have it.
func TestBitOps(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		src, size := make([][]byte, 2+r.IntN(3)), 0
		for i := range src {
			for range r.IntN(3 * skipBlock) {
				src[i] = append(src[i], byte(r.Uint32()))
			}
			size = max(size, len(src[i]))
		}
		for name, op := range bitOps {
			out := bytes.Repeat([]byte{0xa5}, size)
			if name == "not" { // it has only one source
				out = out[:len(src[0])]
			}
			op(out, src)
			for i := range len(out) * 8 {
				first, rest := bitAt(src[0], i), 0
				for _, s := range src[1:] {
					rest += bitAt(s, i)
				}
				var want bool
				switch all := first + rest; name {
				case "and":
					want = all == len(src)
				case "or":
					want = all > 0
				case "xor":
					want = all%2 == 1
				case "one":
					want = all == 1
				case "not":
					want = first == 0
				case "diff":
					want = first == 1 && rest == 0
				case "diff1":
					want = first == 0 && rest > 0
				case "andor":
					want = first == 1 && rest > 0
				}
				if bitAt(out, i) == 1 != want {
					t.Fatalf("%s of %x: bit %d of %x is wrong", name, src, i, out)
				}
			}
		}
	}
}

func TestFirstBitSkipsBlocks(t *testing.T) {
	const size = 4 * skipBlock
	r := rand.New(rand.NewPCG(1, 2))
	nearBlock := func() int64 { return int64(min(max(r.IntN(5)*skipBlock*8+r.IntN(20)-10, 0), size*8-1)) }
	for range 2000 {
		bit, at, from, to := byte(r.IntN(2)), nearBlock(), nearBlock(), nearBlock()+1
		s := bytes.Repeat([]byte{bit - 1}, size)
		s[at/8] ^= 0x80 >> (at % 8)
		want := at
		if at < from || at >= to {
			want = -1
		}
		if got := firstBit(s, from, to, bit); from < to && got != want {
			t.Fatalf("the only %d is at %d: found %d in [%d, %d)", bit, at, got, from, to)
		}
	}
}
