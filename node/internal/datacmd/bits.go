package datacmd

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// bitOffset parses a bit offset, or replies with an error. "#n" means n*unit bits, and is invalid if unit is 0. Mirrors
// bitops.c:getBitOffsetFromArgument.
func (ks *Keyspace) bitOffset(c *client.Conn, arg []byte, unit int64) (int64, bool) {
	scale := int64(1)
	if unit > 0 && len(arg) > 0 && arg[0] == '#' {
		arg, scale = arg[1:], unit
	}
	n, ok := resp.ParseInt(arg)
	if !c.MustObey() && (n < 0 || n > math.MaxInt64/scale) { // a writer that has accepted this has let the product wrap
		ok = false
	}
	n *= scale
	if !ok || n < 0 || (!c.MustObey() && n>>3 >= ks.Settings.ProtoMaxBulkLen) {
		c.Err("ERR bit offset is not an integer or out of range")
		return 0, false
	}
	return n, !c.Cmd.Has(table.Write) || !ks.tooLarge(c, n>>3)
}

// setBit mirrors bitops.c:setbitCommand. Setting a bit to its current value is not a change.
func setBit(ks *Keyspace, c *client.Conn) {
	at, ok := ks.bitOffset(c, c.Argv[2], 0)
	if !ok {
		return
	}
	bit, ok := resp.ParseInt(c.Argv[3])
	if !ok || bit&^1 != 0 {
		c.Err("ERR bit is not an integer or out of range")
		return
	}
	o, ok := ks.lookupWrite(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	o, grown := ks.growString(c.Argv[1], o, int(at>>3)+1)
	b, mask := &o.Str[at>>3], byte(0x80>>(at&7))
	old := *b&mask != 0
	*b &^= mask
	if bit == 1 {
		*b |= mask
	}
	if grown || old != (bit == 1) {
		ks.updated(c.Argv[1], 1, event.String, "setbit")
	}
	c.Int(int64(cstr.BoolInt(old)))
}

func getBit(ks *Keyspace, c *client.Conn) {
	at, ok := ks.bitOffset(c, c.Argv[2], 0)
	if !ok {
		return
	}
	o, ok := ks.lookup(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	c.Int(int64(cstr.BoolInt(o != nil && at>>3 < int64(len(o.Str)) && o.Str[at>>3]&(0x80>>(at&7)) != 0)))
}

// bitCount mirrors bitops.c:bitcountCommand.
func bitCount(ks *Keyspace, c *client.Conn) {
	start, end, unit := int64(0), int64(-1), int64(8)
	if len(c.Argv) > 2 {
		if len(c.Argv) != 4 && len(c.Argv) != 5 {
			c.SyntaxError()
			return
		}
		var ok bool
		if start, ok = c.IntArg(c.Argv[2]); !ok {
			return
		}
		if end, ok = c.IntArg(c.Argv[3]); !ok {
			return
		}
		if unit, ok = rangeUnit(c, 4); !ok {
			return
		}
	}
	o, ok := ks.lookup(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	var from, to int64
	if o != nil && !(start < 0 && end < 0 && start > end) {
		from, to = stringSpan(start, end, int64(len(o.Str))*8/unit)
	}
	if from == to {
		c.Int(0)
		return
	}
	first, last := from*unit, to*unit-1
	b := o.Str[first>>3 : last>>3+1]
	outside := bits.OnesCount8(b[0]&^(0xff>>(first&7))) + bits.OnesCount8(b[len(b)-1]&(0x7f>>(last&7)))
	c.Int(int64(onesIn(b) - outside))
}

// rangeUnit parses the optional BIT or BYTE at index i, and returns the unit in bits.
func rangeUnit(c *client.Conn, i int) (unit int64, ok bool) {
	if i >= len(c.Argv) {
		return 8, true
	}
	inBits, ok := c.EitherArg(c.Argv[i], "bit", "byte")
	if inBits {
		return 1, ok
	}
	return 8, ok
}

func onesIn(b []byte) (n int) {
	le := binary.LittleEndian
	for ; len(b) >= 64; b = b[64:] {
		n += bits.OnesCount64(le.Uint64(b[0:]))
		n += bits.OnesCount64(le.Uint64(b[8:]))
		n += bits.OnesCount64(le.Uint64(b[16:]))
		n += bits.OnesCount64(le.Uint64(b[24:]))
		n += bits.OnesCount64(le.Uint64(b[32:]))
		n += bits.OnesCount64(le.Uint64(b[40:]))
		n += bits.OnesCount64(le.Uint64(b[48:]))
		n += bits.OnesCount64(le.Uint64(b[56:]))
	}
	for _, x := range b {
		n += bits.OnesCount8(x)
	}
	return n
}
