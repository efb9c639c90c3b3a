package datacmd

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// lcs mirrors t_string.c:lcsCommand.
func lcs(ks *Keyspace, c *client.Conn) {
	var texts [2][]byte
	wrong := false
	for i, k := range c.Argv[1:3] {
		if o := ks.lookupRead(k); o != nil {
			wrong = wrong || o.Kind != store.String
			texts[i] = o.Str
		}
	}
	if wrong {
		c.Err("ERR The specified keys must contain string values")
		return
	}
	var length, ranges, withLength bool
	least := int64(0)
	for i := 3; i < len(c.Argv); i++ {
		switch opt := table.Option(c.Argv[i]); {
		case opt == "idx":
			ranges = true
		case opt == "len":
			length = true
		case opt == "withmatchlen":
			withLength = true
		case opt == "minmatchlen" && i+1 < len(c.Argv):
			i++
			var ok bool
			if least, ok = c.IntArg(c.Argv[i]); !ok {
				return
			}
		default:
			c.SyntaxError()
			return
		}
	}
	if length && ranges {
		c.Err("ERR If you want both the length and indexes, please just use IDX.")
		return
	}
	a, b := texts[0], texts[1]
	if max(len(a), len(b)) >= math.MaxUint32-1 {
		c.Err("ERR String too long for LCS")
		return
	}
	if int64(len(a)+1)*int64(len(b)+1)*4 > ks.Settings.ProtoMaxBulkLen {
		c.Err("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
		return
	}
	if ks.tooLarge(c, int64(len(a)+1)*int64(len(b)+1)*4) {
		return
	}
	t := newCommon(a, b)
	switch {
	case ranges:
		c.Map(2)
		c.Text("matches")
		c.Deferred(func() int {
			n := 0
			t.matches(func(m match) {
				if int64(m.length) < least {
					return
				}
				n++
				c.Array(2 + cstr.BoolInt(withLength))
				for _, from := range []int{m.a, m.b} {
					c.Array(2)
					c.Int(int64(from))
					c.Int(int64(from + m.length - 1))
				}
				if withLength {
					c.Int(int64(m.length))
				}
			})
			return n
		})
		c.IntField("len", int64(t.at(len(a), len(b))))
	case length:
		c.Int(int64(t.at(len(a), len(b))))
	default:
		c.Bulk(t.text())
	}
}

// common is the table of LCS lengths for all prefixes of two strings.
type common struct {
	a, b    []byte
	lengths []uint32
}

func newCommon(a, b []byte) *common {
	t := &common{a, b, make([]uint32, (len(a)+1)*(len(b)+1))}
	width := len(b) + 1
	for i := range a {
		above, row := t.lengths[i*width:(i+1)*width], t.lengths[(i+1)*width:(i+2)*width]
		for j := range b {
			if a[i] == b[j] {
				row[j+1] = above[j] + 1
			} else {
				row[j+1] = max(above[j+1], row[j])
			}
		}
	}
	return t
}

// at is the length for the first i bytes of a and j of b.
func (t *common) at(i, j int) uint32 { return t.lengths[i*(len(t.b)+1)+j] }

// match is a common range, at offset a in the first string and b in the second.
type match struct{ a, b, length int }

// back calls f for each byte of the LCS, from last to first.
func (t *common) back(f func(i, j int)) {
	for i, j := len(t.a), len(t.b); i > 0 && j > 0; {
		switch {
		case t.a[i-1] == t.b[j-1]:
			i--
			j--
			f(i, j)
		case t.at(i-1, j) > t.at(i, j-1):
			i--
		default:
			j--
		}
	}
}

func (t *common) text() []byte {
	out := make([]byte, t.at(len(t.a), len(t.b)))
	next := len(out)
	t.back(func(i, _ int) {
		next--
		out[next] = t.a[i]
	})
	return out
}

// matches calls f for the ranges from the last to the first.
func (t *common) matches(f func(m match)) {
	var m match
	t.back(func(i, j int) {
		if m.length > 0 && i == m.a-1 && j == m.b-1 {
			m = match{i, j, m.length + 1}
			return
		}
		if m.length > 0 {
			f(m)
		}
		m = match{i, j, 1}
	})
	if m.length > 0 {
		f(m)
	}
}
