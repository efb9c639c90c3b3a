package datacmd

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// bitOps combine the source strings, of which there is at least one, into a new string of the longest one's size. DIFF, DIFF1 and ANDOR
// combine the first with the OR of the rest.
var bitOps = map[string]func(src [][]byte, size int) []byte{
	"and":   func(src [][]byte, size int) []byte { return fold(andInto, src, size) },
	"or":    func(src [][]byte, size int) []byte { return fold(orInto, src, size) },
	"xor":   func(src [][]byte, size int) []byte { return fold(xorInto, src, size) },
	"not":   func(src [][]byte, size int) []byte { return invert(padded(src[0], size)) },
	"diff":  func(src [][]byte, size int) []byte { return andInto(invert(fold(orInto, src[1:], size)), src[0]) },
	"diff1": func(src [][]byte, size int) []byte { return clearInto(fold(orInto, src[1:], size), src[0]) },
	"andor": func(src [][]byte, size int) []byte { return andInto(fold(orInto, src[1:], size), src[0]) },
	"one": func(src [][]byte, size int) []byte {
		seen, again, both := padded(src[0], size), make([]byte, size), make([]byte, size)
		for _, s := range src[1:] {
			copy(both, seen)
			orInto(again, andInto(both, s))
			orInto(seen, s)
		}
		return clearInto(seen, again)
	},
}

// padded returns a copy of s that zeros extend to a size.
func padded(s []byte, size int) []byte {
	if len(s) == size {
		return slices.Clone(s) // which does not clear the memory first
	}
	out := make([]byte, size)
	copy(out, s)
	return out
}

func fold(into func(dst, src []byte) []byte, src [][]byte, size int) []byte {
	out := padded(src[0], size)
	for _, s := range src[1:] {
		into(out, s)
	}
	return out
}

// The following functions change dst and return it. src counts as padded with zeros to the length of dst.

func orInto(dst, src []byte) []byte    { return gate{dst: ones, src: ones, both: ones}.apply(dst, src) }
func xorInto(dst, src []byte) []byte   { return gate{dst: ones, src: ones}.apply(dst, src) }
func clearInto(dst, src []byte) []byte { return gate{dst: ones, both: ones}.apply(dst, src) }
func invert(dst []byte) []byte         { return gate{one: ones, dst: ones}.apply(dst, dst) }

func andInto(dst, src []byte) []byte {
	clear(dst[len(src):])
	return gate{both: ones}.apply(dst, src)
}

// gate is a function of two bits, as the XOR of some of the terms 1, dst, src and dst AND src. A field is [ones] if its term is included.
// One loop can thus apply any such function to whole words, without a call or a branch.
type gate struct{ one, dst, src, both uint64 }

const ones = ^uint64(0)

func (g gate) of(dst, src uint64) uint64 { return g.one ^ src&g.src ^ dst&(g.dst^src&g.both) }

// apply replaces the first len(src) bytes of dst, and returns dst.
func (g gate) apply(dst, src []byte) []byte {
	le, i := binary.LittleEndian, 0
	for ; i+32 <= len(src); i += 32 {
		d, s := (*[32]byte)(dst[i:]), (*[32]byte)(src[i:])
		le.PutUint64(d[0:], g.of(le.Uint64(d[0:]), le.Uint64(s[0:])))
		le.PutUint64(d[8:], g.of(le.Uint64(d[8:]), le.Uint64(s[8:])))
		le.PutUint64(d[16:], g.of(le.Uint64(d[16:]), le.Uint64(s[16:])))
		le.PutUint64(d[24:], g.of(le.Uint64(d[24:]), le.Uint64(s[24:])))
	}
	for ; i < len(src); i++ {
		dst[i] = byte(g.of(uint64(dst[i]), uint64(src[i])))
	}
	return dst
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
	var o *store.Object
	if size > 0 {
		o = &store.Object{Str: op(src, size), Encoding: store.Raw}
	}
	ks.storeResult(c.Argv[2], o, event.String, "set")
	c.Int(int64(size))
}
