package datacmd

import (
	"encoding/binary"
	"math/bits"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// bitOffset parses a bit offset, or replies with an error. "#n" means n*unit bits, and is invalid if unit is 0. Mirrors
// bitops.c:getBitOffsetFromArgument.
func (ks *Keyspace) bitOffset(c *client.Conn, arg []byte, unit int64) (int64, bool) {
	scale := int64(1)
	if unit > 0 && len(arg) > 0 && arg[0] == '#' {
		arg, scale = arg[1:], unit
	}
	n, ok := table.ParseInt(arg)
	n *= scale
	if !ok || n < 0 || !c.MustObey() && n>>3 >= ks.Settings.ProtoMaxBulkLen {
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
	bit, ok := table.ParseInt(c.Argv[3])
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
		ks.Modified(c.Argv[1])
		ks.Notify(event.String, "setbit", c.Argv[1])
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
	var start, end int64
	ranged, inBits := len(c.Argv) > 2, false
	if ranged {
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
		if len(c.Argv) == 5 {
			switch table.Option(c.Argv[4]) {
			case "bit":
				inBits = true
			case "byte":
			default:
				c.SyntaxError()
				return
			}
		}
	}
	o, ok := ks.lookup(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	if o == nil {
		c.Int(0)
		return
	}
	unit := int64(8)
	if inBits {
		unit = 1
	}
	n := int64(len(o.Str)) * 8 / unit
	if !ranged {
		start, end = 0, n-1
	}
	if start < 0 && end < 0 && start > end {
		c.Int(0)
		return
	}
	if start < 0 {
		start = max(start+n, 0)
	}
	if end < 0 {
		end = max(end+n, 0)
	}
	end = min(end, n-1)
	if start > end {
		c.Int(0)
		return
	}
	first, last := start*unit, end*unit+unit-1
	b := o.Str[first>>3 : last>>3+1]
	outside := bits.OnesCount8(b[0]&^(0xff>>(first&7))) + bits.OnesCount8(b[len(b)-1]&(0x7f>>(last&7)))
	c.Int(int64(onesIn(b) - outside))
}

func onesIn(b []byte) (n int) {
	le := binary.LittleEndian
	for ; len(b) >= 32; b = b[32:] {
		n += bits.OnesCount64(le.Uint64(b)) + bits.OnesCount64(le.Uint64(b[8:]))
		n += bits.OnesCount64(le.Uint64(b[16:])) + bits.OnesCount64(le.Uint64(b[24:]))
	}
	for _, x := range b {
		n += bits.OnesCount8(x)
	}
	return n
}
