package datacmd

import (
	"math/bits"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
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

// firstBit returns the offset of the first bit in [from, to) that equals bit, or -1.
func firstBit(s []byte, from, to int64, bit byte) int64 {
	flip := bit - 1 // always search for a 1
	for i := from / 8; i*8 < to; i++ {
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

// bitOps combine the bytes at one offset of the source strings. DIFF, DIFF1 and ANDOR combine the first with the OR of the rest.
var bitOps = map[string]func(bytes []byte) byte{
	"and":   func(bs []byte) byte { return fold(bs, func(a, b byte) byte { return a & b }) },
	"or":    func(bs []byte) byte { return fold(bs, func(a, b byte) byte { return a | b }) },
	"xor":   func(bs []byte) byte { return fold(bs, func(a, b byte) byte { return a ^ b }) },
	"not":   func(bs []byte) byte { return ^bs[0] },
	"diff":  func(bs []byte) byte { return bs[0] &^ anyOf(bs[1:]) },
	"diff1": func(bs []byte) byte { return anyOf(bs[1:]) &^ bs[0] },
	"andor": func(bs []byte) byte { return bs[0] & anyOf(bs[1:]) },
	"one": func(bs []byte) byte {
		once, more := byte(0), byte(0)
		for _, b := range bs {
			more |= once & b
			once |= b
		}
		return once &^ more
	},
}

func fold(bs []byte, f func(a, b byte) byte) byte {
	out := bs[0]
	for _, b := range bs[1:] {
		out = f(out, b)
	}
	return out
}

func anyOf(bs []byte) byte {
	return fold(append([]byte{0}, bs...), func(a, b byte) byte { return a | b })
}

// bitOp mirrors bitops.c:bitopCommand. Shorter strings are zero-padded.
func bitOp(ks *Keyspace, c *client.Conn) {
	name := table.Option(c.Argv[1])
	op := bitOps[name]
	switch {
	case op == nil:
		c.SyntaxError()
		return
	case name == "not" && len(c.Argv) != 4:
		c.Err("ERR BITOP NOT must be called with a single source key.")
		return
	case (strings.HasPrefix(name, "diff") || name == "andor") && len(c.Argv) < 5:
		c.Err("ERR BITOP " + strings.ToUpper(name) + " must be called with at least two source keys.")
		return
	}
	src := make([][]byte, len(c.Argv)-3)
	size := 0
	for i, k := range c.Argv[3:] {
		o, ok := ks.lookup(c, k, store.String)
		if !ok {
			return
		}
		if o != nil {
			src[i] = o.Str
			size = max(size, len(o.Str))
		}
	}
	out, column := make([]byte, size), make([]byte, len(src))
	for i := range out {
		for j, s := range src {
			if column[j] = 0; i < len(s) {
				column[j] = s[i]
			}
		}
		out[i] = op(column)
	}
	var o *store.Object
	if size > 0 {
		o = &store.Object{Str: out, Encoding: store.Raw}
	}
	ks.storeResult(c.Argv[2], o, event.String, "set")
	c.Int(int64(size))
}
