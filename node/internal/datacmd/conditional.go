package datacmd

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// stringDigest mirrors t_string.c:stringDigest.
func stringDigest(s []byte) string { return fmt.Sprintf("%016x", xxh3.Hash(s)) }

// meetsCondition reports whether a string meets IFEQ, IFNE, IFDEQ or IFDNE. For a malformed digest, it replies with an error and ok is
// false.
func meetsCondition(c *client.Conn, value []byte, compare string, match []byte) (met, ok bool) {
	equal := bytes.Equal(value, match)
	if strings.HasPrefix(compare, "ifd") {
		if len(match) != 16 {
			c.Err("ERR must be exactly 16 hexadecimal characters")
			return false, false
		}
		equal = strings.EqualFold(stringDigest(value), cstr.String(match))
	}
	return equal == strings.HasSuffix(compare, "eq"), true
}

func digestCmd(ks *Keyspace, c *client.Conn) {
	if o := ks.readOr(c, store.String, (*client.Conn).Null); o != nil {
		c.Text(stringDigest(o.Str))
	}
}

// delEx mirrors db.c:delexCommand.
func delEx(ks *Keyspace, c *client.Conn) {
	if len(c.Argv) == 2 {
		del(ks, c)
		return
	}
	if len(c.Argv) != 4 {
		c.ArityError()
		return
	}
	key := c.Argv[1]
	o := ks.lookupRead(key)
	if o == nil {
		c.Int(0)
		return
	}
	if o.Kind != store.String {
		c.Err("ERR Key should be of string type if conditions are specified")
		return
	}
	compare := table.Option(c.Argv[2])
	if !slices.Contains([]string{"ifeq", "ifne", "ifdeq", "ifdne"}, compare) {
		c.Err("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
		return
	}
	met, ok := meetsCondition(c, o.Str, compare, c.Argv[3])
	if !ok {
		return
	}
	if met {
		ks.deleteAs("DEL", key)
	}
	c.Int(int64(cstr.BoolInt(met)))
}

// withoutReplacedTimes removes each EX and PX from a propagated MSETEX that also has PXAT. The options begin at from. Redis 8.6 converts only the last
// of several such options, and then refuses its own command (msetex-with-two-times-is-lost).
func withoutReplacedTimes(argv [][]byte, from int) [][]byte {
	if !slices.ContainsFunc(argv[from:], func(arg []byte) bool { return table.IsOption(arg, "pxat") }) {
		return argv
	}
	kept := slices.Clone(argv[:from])
	for i := from; i < len(argv); i++ {
		if table.IsOption(argv[i], "ex") || table.IsOption(argv[i], "px") {
			i++
			continue
		}
		kept = append(kept, argv[i])
	}
	return kept
}

// msetEx mirrors t_string.c:msetexCommand.
func msetEx(ks *Keyspace, c *client.Conn) {
	n, ok := c.BoundedArg(c.Argv[1], 1, math.MaxInt32, "invalid numkeys value")
	if !ok {
		return
	}
	if n*2+2 > int64(len(c.Argv)) {
		c.Err("ERR wrong number of key-value pairs")
		return
	}
	end := int(n)*2 + 2
	if c.MustObey() {
		c.Argv = withoutReplacedTimes(c.Argv, end)
	}
	opt, ok := parseSetOptions(c, end, true)
	if !ok {
		return
	}
	if opt.get || opt.compare != "" {
		c.SyntaxError()
		return
	}
	expire := int64(0)
	if opt.expire != nil {
		if expire, ok = ks.expireAt(c, opt.expire, opt.unit); !ok {
			return
		}
	}
	for i := 2; i < end && (opt.nx || opt.xx); i += 2 {
		if there := ks.DB.Lookup(c.Argv[i], ks.now()) != nil; there == opt.nx {
			c.Int(0)
			return
		}
	}
	for i := 2; i < end; i += 2 {
		key, until := c.Argv[i], expire
		if old := ks.DB.Lookup(key, ks.now()); opt.keepTTL && old != nil {
			until = old.Expire()
		}
		ks.setKey(key, &store.Object{Str: bytes.Clone(c.Argv[i+1])}, until)
		ks.Modified(key)
		if opt.expire != nil {
			ks.Notify(event.Generic, "expire", key)
		}
		ks.Notify(event.String, "set", key)
	}
	if opt.unit == "ex" || opt.unit == "px" {
		argv := slices.Clone(c.Argv[1:])
		for i := end; i < len(c.Argv)-1; i++ {
			if table.IsOption(c.Argv[i], opt.unit) {
				argv[i-1], argv[i] = []byte("PXAT"), cstr.FormatInt(expire)
			}
		}
		ks.propagation.Replace(string(c.Argv[0]), argv...)
	}
	c.Int(1)
}
