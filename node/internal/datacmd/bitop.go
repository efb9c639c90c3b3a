package datacmd

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// bitOps combine the source strings, of which there is at least one, into out. No source is longer than out, or overlaps it. DIFF, DIFF1
// and ANDOR combine the first with the OR of the rest.
var bitOps = map[string]func(out []byte, src [][]byte){
	"and":   func(out []byte, src [][]byte) { fold(and, out, src) },
	"or":    func(out []byte, src [][]byte) { fold(or, out, src) },
	"xor":   func(out []byte, src [][]byte) { fold(xor, out, src) },
	"not":   func(out []byte, src [][]byte) { not(out, src[0]) },
	"diff":  func(out []byte, src [][]byte) { andNot(out, src[0], anyOf(out, src[1:])) },
	"diff1": func(out []byte, src [][]byte) { andNot(out, anyOf(out, src[1:]), src[0]) },
	"andor": func(out []byte, src [][]byte) { and(out, src[0], anyOf(out, src[1:])) },
	"one":   exactlyOne,
}

func fold(op func(out, a, b []byte), out []byte, src [][]byte) {
	if len(src) == 1 {
		pad(out, src[0])
		return
	}
	op(out, src[0], src[1])
	for _, s := range src[2:] {
		op(out, out, s)
	}
}

// anyOf returns the OR of the sources. If there are several, it is computed in out.
func anyOf(out []byte, src [][]byte) []byte {
	if len(src) == 1 {
		return src[0]
	}
	fold(or, out, src)
	return out
}

func exactlyOne(out []byte, src [][]byte) {
	if len(src) <= 2 {
		fold(xor, out, src)
		return
	}
	pad(out, src[0])
	again, both := make([]byte, len(out)), make([]byte, len(out))
	for _, s := range src[1:] {
		and(both, out, s)
		or(again, again, both)
		or(out, out, s)
	}
	andNot(out, out, again)
}

// pad copies s to out, and clears the rest of out.
func pad(out, s []byte) { clear(out[copy(out, s):]) }

// The following functions write all of out, which may be one of their operands. An operand counts as padded with zeros to the length of out.

func and(out, a, b []byte) { clear(out[gate{}.apply(out, a, b):]) }

func andNot(out, a, b []byte) {
	n := gate{b: ones}.apply(out, a, b)
	pad(out[n:], a[n:])
}

func or(out, a, b []byte)  { copyLonger(out, a, b, gate{a: ones, b: ones, out: ones}.apply(out, a, b)) }
func xor(out, a, b []byte) { copyLonger(out, a, b, subtle.XORBytes(out, a, b)) }

// copyLonger fills out from offset n on, where the shorter operand ends.
func copyLonger(out, a, b []byte, n int) {
	if len(a) == n {
		a = b
	}
	pad(out[n:], a[n:])
}

// not needs an operand as long as out.
func not(out, a []byte) {
	for len(a) > 0 {
		n := subtle.XORBytes(out, a, without[0])
		out, a = out[n:], a[n:]
	}
}

// gate is an AND whose operands and result are inverted if their field is [ones]. One loop can thus apply several functions to whole
// words, without a call or a branch.
type gate struct{ a, b, out uint64 }

const ones = ^uint64(0)

func (g gate) of(a, b uint64) uint64 { return (a^g.a)&(b^g.b) ^ g.out }

// apply writes as many bytes of out as the shorter operand has, and returns that number.
func (g gate) apply(out, a, b []byte) int {
	le, i, n := binary.LittleEndian, 0, min(len(a), len(b))
	out, a, b = out[:n:n], a[:n:n], b[:n:n]
	for ; i+32 <= n; i += 32 {
		to, x, y := (*[32]byte)(out[i:i+32]), (*[32]byte)(a[i:i+32]), (*[32]byte)(b[i:i+32])
		le.PutUint64(to[0:], g.of(le.Uint64(x[0:]), le.Uint64(y[0:])))
		le.PutUint64(to[8:], g.of(le.Uint64(x[8:]), le.Uint64(y[8:])))
		le.PutUint64(to[16:], g.of(le.Uint64(x[16:]), le.Uint64(y[16:])))
		le.PutUint64(to[24:], g.of(le.Uint64(x[24:]), le.Uint64(y[24:])))
	}
	for ; i < n; i++ {
		out[i] = byte(g.of(uint64(a[i]), uint64(b[i])))
	}
	return n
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
		o = &store.Object{Encoding: store.Raw}
		if slices.ContainsFunc(c.Argv[3:], func(k []byte) bool { return bytes.Equal(k, c.Argv[2]) }) {
			o.Str = make([]byte, size)
		} else {
			o.Str = ks.DB.Recycle(c.Argv[2], size)
		}
		op(o.Str, src)
	}
	ks.storeResult(c.Argv[2], o, event.String, "set")
	c.Int(int64(size))
}
