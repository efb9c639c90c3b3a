package datacmd

import (
	"math"
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

type scanOptions struct {
	count    int
	match    string
	kind     string // the argument of TYPE
	typed    bool
	noValues bool
}

func (o *scanOptions) matches(name string) bool {
	return o.match == "*" || glob.Match(o.match, name, false)
}

// parseScanOptions mirrors the first step of db.c:scanGenericCommand. of is the scanned object, or nil for the keyspace.
func parseScanOptions(c *client.Conn, argv [][]byte, of *store.Object) (o scanOptions, ok bool) {
	o.count, o.match = 10, "*"
	for i := 0; i < len(argv); i++ {
		more := i+1 < len(argv)
		switch opt := table.Option(argv[i]); {
		case opt == "count" && more:
			i++
			n, ok := c.IntArg(argv[i])
			if !ok {
				return o, false
			}
			if n < 1 {
				c.SyntaxError()
				return o, false
			}
			o.count = int(min(n, math.MaxInt32))
		case opt == "match" && more:
			i++
			o.match = string(argv[i])
		case opt == "type" && of == nil && more:
			i++
			o.kind, o.typed = table.Option(argv[i]), true
		case opt == "novalues":
			if of == nil || of.Kind != store.Hash {
				c.Err("ERR NOVALUES option can only be used in HSCAN")
				return o, false
			}
			o.noValues = true
		default:
			c.SyntaxError()
			return o, false
		}
	}
	return o, true
}

func cursorArg(c *client.Conn, arg []byte) (uint64, bool) {
	cursor, ok := cstr.ParseUint(cstr.String(arg))
	if !ok {
		c.Err("ERR invalid cursor")
	}
	return cursor, ok
}

// scan mirrors db.c:scanGenericCommand for the keyspace.
func scan(ks *Keyspace, c *client.Conn) {
	cursor, ok := cursorArg(c, c.Argv[1])
	if !ok {
		return
	}
	opt, ok := parseScanOptions(c, c.Argv[2:], nil)
	if !ok {
		return
	}
	next, objects := ks.DB.Scan(cursor, opt.count)
	names := make([]string, 0, len(objects))
	for _, o := range objects {
		if ks.Visible(o) && opt.matches(o.Key()) && ks.DB.Lookup([]byte(o.Key()), ks.now()) != nil && (!opt.typed || o.Kind.String() == opt.kind) {
			names = append(names, o.Key())
		}
	}
	beginScan(c, next, len(names))
	for _, name := range names {
		c.Text(name)
	}
}

// scanElements mirrors db.c:scanGenericCommand for HSCAN, SSCAN and ZSCAN.
func scanElements(ks *Keyspace, c *client.Conn, kind store.Kind) {
	cursor, ok := cursorArg(c, c.Argv[2])
	if !ok {
		return
	}
	o := ks.readOr(c, kind, func(c *client.Conn) { beginScan(c, 0, 0) })
	if o == nil {
		return
	}
	opt, ok := parseScanOptions(c, c.Argv[3:], o)
	if !ok {
		return
	}
	c.DeferredAs(func(words int) { beginScan(c, cursor, words) }, func() (words int) {
		cursor = o.ScanElements(cursor, opt.count, func(e store.Element) {
			if !opt.matches(e.Name) || ks.fieldExpired(e.Expire) {
				return
			}
			c.Text(e.Name)
			words++
			switch {
			case kind == store.SortedSet:
				c.Bulk(scanScore(o.ZSet(), e.Score))
				words++
			case kind == store.Hash && !opt.noValues:
				c.Bulk(e.Value)
				words++
			}
		})
		return words
	})
}

// scanScore returns a score as ZSCAN writes it, which depends on the encoding.
func scanScore(z *store.ZSet, score float64) []byte {
	if z.Packed() {
		return resp.FormatDouble(nil, score)
	}
	return cstr.FormatLongDouble(score)
}

// beginScan writes the start of a reply, which the given number of bulk strings must follow.
func beginScan(c *client.Conn, cursor uint64, words int) {
	c.Array(2)
	c.Text(strconv.FormatUint(cursor, 10))
	c.Array(words)
}
