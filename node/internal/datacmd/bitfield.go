package datacmd

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// bitfieldOp is a subcommand of BITFIELD.
type bitfieldOp struct {
	name     string // get, set or incrby
	kind     integer
	offset   int64 // the position of the highest bit
	value    int64
	overflow string // wrap, sat or fail
}

// bitfieldOps parses the subcommands, or replies with an error.
func (ks *Keyspace) bitfieldOps(c *client.Conn) (ops []bitfieldOp, ok bool) {
	overflow := "wrap"
	for i := 2; i < len(c.Argv); i++ {
		rest := c.Argv[i+1:]
		op := bitfieldOp{name: table.Option(c.Argv[i]), overflow: overflow}
		switch {
		case op.name == "get" && len(rest) >= 2:
			i += 2
		case (op.name == "set" || op.name == "incrby") && len(rest) >= 3:
			i += 3
		case op.name == "overflow" && len(rest) >= 1:
			i++
			if overflow = table.Option(rest[0]); overflow != "wrap" && overflow != "sat" && overflow != "fail" {
				c.Err("ERR Invalid OVERFLOW type specified")
				return nil, false
			}
			continue
		default:
			c.SyntaxError()
			return nil, false
		}
		if op.kind, ok = integerType(c, rest[0]); !ok {
			return nil, false
		}
		if op.offset, ok = ks.bitOffset(c, rest[1], int64(op.kind.bits)); !ok {
			return nil, false
		}
		if op.name != "get" {
			if op.value, ok = c.IntArg(rest[2]); !ok {
				return nil, false
			}
		}
		ops = append(ops, op)
	}
	return ops, true
}

// integerType parses a type such as i16, or replies with an error. Mirrors bitops.c:getBitfieldTypeFromArgument.
func integerType(c *client.Conn, arg []byte) (t integer, ok bool) {
	text := cstr.String(arg)
	if text != "" {
		n, isInt := resp.ParseInt([]byte(text[1:]))
		t.signed = text[0] == 'i'
		if isInt && n >= 1 && (t.signed && n <= 64 || text[0] == 'u' && n <= 63) {
			t.bits = uint(n)
			return t, true
		}
	}
	c.Err("ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
	return t, false
}

// bitfield mirrors bitops.c:bitfieldGeneric.
func bitfield(ks *Keyspace, c *client.Conn, readOnly bool) {
	ops, ok := ks.bitfieldOps(c)
	if !ok {
		return
	}
	key, end := c.Argv[1], int64(0)
	for _, op := range ops {
		if op.name != "get" {
			end = max(end, op.offset+int64(op.kind.bits))
		}
	}
	var o *store.Object
	grown := false
	switch {
	case end == 0:
		if o, ok = ks.lookup(c, key, store.String); !ok {
			return
		}
	case readOnly:
		c.Err("ERR BITFIELD_RO only supports the GET subcommand")
		return
	default:
		if o, ok = ks.lookupWrite(c, key, store.String); !ok {
			return
		}
		o, grown = ks.growString(key, o, int((end+7)/8))
	}
	changes := 0
	c.Array(len(ops))
	for _, op := range ops {
		var old uint64
		if o != nil {
			old = readBits(o.Str, op.offset, op.kind.bits)
		}
		was := op.kind.extend(old)
		if op.name == "get" {
			c.Int(was)
			continue
		}
		base, by := was, op.value
		if op.name == "set" {
			base, by = op.value, 0
		}
		value, fits := op.kind.add(base, by, op.overflow == "sat")
		if !fits && op.overflow == "fail" {
			c.Null()
			continue
		}
		writeBits(o.Str, op.offset, op.kind.bits, uint64(value))
		changes += cstr.BoolInt(grown || value != was)
		if op.name == "set" {
			value = was
		}
		c.Int(value)
	}
	if changes > 0 {
		ks.updated(key, changes, event.String, "setbit")
	} else if grown { // Redis keeps the added zeros to itself (failed-bitfield-is-not-replicated)
		ks.propagation.Changed = true
	}
}

// readBits reads up to 64 bits, the highest first. Those beyond the string are 0.
func readBits(s []byte, offset int64, bits uint) (v uint64) {
	for i := offset; i < offset+int64(bits); i++ {
		v <<= 1
		if i>>3 < int64(len(s)) {
			v |= uint64(s[i>>3]>>(7-i&7)) & 1
		}
	}
	return v
}

func writeBits(s []byte, offset int64, bits uint, v uint64) {
	for i := offset + int64(bits) - 1; i >= offset; i-- {
		mask := byte(0x80) >> (i & 7)
		s[i>>3] &^= mask
		if v&1 != 0 {
			s[i>>3] |= mask
		}
		v >>= 1
	}
}

// integer is a BITFIELD type: 1 to 64 bits if signed, 1 to 63 if unsigned.
type integer struct {
	signed bool
	bits   uint
}

// extend converts the low bits of v to a value of the type, extending the sign.
func (t integer) extend(v uint64) int64 {
	if shift := 64 - t.bits; t.signed {
		return int64(v<<shift) >> shift
	}
	return int64(v & (1<<t.bits - 1))
}

func (t integer) limits() (low, high int64) {
	if t.signed {
		return math.MinInt64 >> (64 - t.bits), math.MaxInt64 >> (64 - t.bits)
	}
	return 0, 1<<t.bits - 1
}

// add returns the sum and whether it fits. On overflow it saturates if nearest is set, and wraps otherwise. For an unsigned type, a
// negative v counts as too large. Mirrors bitops.c:checkSignedBitfieldOverflow and checkUnsignedBitfieldOverflow.
func (t integer) add(v, by int64, nearest bool) (sum int64, fits bool) {
	low, high := t.limits()
	sum = v + by // wraps around
	over := v > high || !t.signed && v < 0 || by > 0 && (sum < v || sum > high)
	under := !over && (v < low || by < 0 && (sum > v || sum < low))
	switch {
	case !over && !under:
		return sum, true
	case !nearest:
		return t.extend(uint64(sum)), false
	case over:
		return high, false
	default:
		return low, false
	}
}
