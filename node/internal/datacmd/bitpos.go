package datacmd

import (
	"bytes"
	"math/bits"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/store"
)

// bitPos mirrors bitops.c:bitposCommand.
func bitPos(ks *Keyspace, c *client.Conn) {
	bit, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if bit != 0 && bit != 1 {
		c.Err("ERR The bit argument must be 1 or 0.")
		return
	}
	start, end, unit := int64(0), int64(-1), int64(8)
	if n := len(c.Argv); n > 6 {
		c.SyntaxError()
		return
	} else if n > 3 {
		if start, ok = c.IntArg(c.Argv[3]); !ok {
			return
		}
		if unit, ok = rangeUnit(c, 5); !ok {
			return
		}
		if n > 4 {
			if end, ok = c.IntArg(c.Argv[4]); !ok {
				return
			}
		}
	}
	o := ks.readOr(c, store.String, func(c *client.Conn) { c.Int(-bit) })
	if o == nil {
		return
	}
	from, to := stringSpan(start, end, int64(len(o.Str))*8/unit)
	if from == to {
		c.Int(-1)
		return
	}
	at := firstBit(o.Str, from*unit, to*unit, byte(bit))
	if at < 0 && bit == 0 && len(c.Argv) < 5 {
		at = int64(len(o.Str)) * 8 // the string is treated as zero-padded
	}
	c.Int(at)
}

// skipBlock is how many bytes firstBit compares at once.
const skipBlock = 256

// without has a block that lacks the bit 0, and one that lacks the bit 1.
var without = [2][]byte{bytes.Repeat([]byte{0xff}, skipBlock), make([]byte, skipBlock)}

// firstBit returns the offset of the first bit in [from, to) that equals bit, or -1.
func firstBit(s []byte, from, to int64, bit byte) int64 {
	flip := bit - 1 // always search for a 1
	for i := from / 8; i*8 < to; i++ {
		for i%skipBlock == 0 && (i+skipBlock)*8 < to && bytes.Equal(s[i:i+skipBlock], without[bit]) {
			i += skipBlock
		}
		b := s[i] ^ flip
		if i == from/8 {
			b &= 0xff >> (from % 8)
		}
		if at := i*8 + int64(bits.LeadingZeros8(b)); b != 0 {
			if at >= to {
				break
			}
			return at
		}
	}
	return -1
}
