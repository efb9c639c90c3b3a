package command

import (
	"encoding/binary"
	"math/bits"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
)

func init() {
	register(map[string]handler{"setbit": setBit, "getbit": getBit, "bitcount": bitCount})
}

// bitOffset reads an offset or replies. One behind a # counts units of so many bits; with 0 there is no such form.
// Mirrors bitops.c:getBitOffsetFromArgument.
func (e *Engine) bitOffset(c *Client, arg []byte, unit int64) (int64, bool) {
	scale := int64(1)
	if unit > 0 && len(arg) > 0 && arg[0] == '#' {
		arg, scale = arg[1:], unit
	}
	n, ok := table.ParseInt(arg)
	n *= scale
	if !ok || n < 0 || !c.obeyed() && n>>3 >= e.Config.Int("proto-max-bulk-len") {
		c.err("ERR bit offset is not an integer or out of range")
		return 0, false
	}
	return n, !c.cmd.Has(table.Write) || !e.tooLarge(c, n>>3)
}

// setBit mirrors bitops.c:setbitCommand: a bit that is as it was is no change.
func setBit(e *Engine, c *Client) {
	at, ok := e.bitOffset(c, c.argv[2], 0)
	if !ok {
		return
	}
	bit, ok := table.ParseInt(c.argv[3])
	if !ok || bit&^1 != 0 {
		c.err("ERR bit is not an integer or out of range")
		return
	}
	o, ok := e.target(c, c.argv[1], store.String)
	if !ok {
		return
	}
	o, grown := e.growString(c.argv[1], o, int(at>>3)+1)
	b, mask := &o.Str[at>>3], byte(0x80>>(at&7))
	old := *b&mask != 0
	*b &^= mask
	if bit == 1 {
		*b |= mask
	}
	if grown || old != (bit == 1) {
		e.touched(c.argv[1])
		e.event(stringEvents, "setbit", c.argv[1])
	}
	c.int(int64(b2i(old)))
}

func getBit(e *Engine, c *Client) {
	at, ok := e.bitOffset(c, c.argv[2], 0)
	if !ok {
		return
	}
	o, ok := e.lookup(c, c.argv[1], store.String)
	if !ok {
		return
	}
	c.int(int64(b2i(o != nil && at>>3 < int64(len(o.Str)) && o.Str[at>>3]&(0x80>>(at&7)) != 0)))
}

// bitCount mirrors bitops.c:bitcountCommand.
func bitCount(e *Engine, c *Client) {
	var start, end int64
	ranged, inBits := len(c.argv) > 2, false
	if ranged {
		if len(c.argv) != 4 && len(c.argv) != 5 {
			c.syntax()
			return
		}
		var ok bool
		if start, ok = c.intArg(c.argv[2]); !ok {
			return
		}
		if end, ok = c.intArg(c.argv[3]); !ok {
			return
		}
		if len(c.argv) == 5 {
			switch table.Option(c.argv[4]) {
			case "bit":
				inBits = true
			case "byte":
			default:
				c.syntax()
				return
			}
		}
	}
	o, ok := e.lookup(c, c.argv[1], store.String)
	if !ok {
		return
	}
	if o == nil {
		c.int(0)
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
		c.int(0)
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
		c.int(0)
		return
	}
	first, last := start*unit, end*unit+unit-1
	b := o.Str[first>>3 : last>>3+1]
	outside := bits.OnesCount8(b[0]&^(0xff>>(first&7))) + bits.OnesCount8(b[len(b)-1]&(0x7f>>(last&7)))
	c.int(int64(onesIn(b) - outside))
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
