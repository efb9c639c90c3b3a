package command

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
)

func init() {
	register(map[string]handler{"dump": dump, "restore": restore, "restore-asking": restore})
}

// encoder writes values with the present settings.
func (e *Engine) encoder() *rdb.Encoder {
	if e.rdb == nil {
		e.rdb = rdb.NewEncoder()
	}
	e.rdb.Limits = *e.DB.Limits
	return e.rdb
}

// dump mirrors cluster.c:dumpCommand.
func dump(e *Engine, c *Client) {
	if o := e.find(c.argv[1]); o == nil {
		c.null()
	} else {
		c.bulk(e.encoder().AppendDump(nil, o))
	}
}

// restoreOptions are the words behind the payload of RESTORE.
type restoreOptions struct {
	replace, absolute bool
	idle, freq        int64 // seconds and a count, -1: none was given
}

func (c *Client) restoreOptions() (o restoreOptions, ok bool) {
	o.idle, o.freq = -1, -1
	for i := 4; i < len(c.argv); i++ {
		more := i+1 < len(c.argv)
		switch opt := table.Option(c.argv[i]); {
		case opt == "replace":
			o.replace = true
		case opt == "absttl":
			o.absolute = true
		case opt == "idletime" && more && o.freq < 0:
			i++
			if o.idle, ok = c.intArg(c.argv[i]); !ok {
				return o, false
			}
			if o.idle < 0 {
				c.err("ERR Invalid IDLETIME value, must be >= 0")
				return o, false
			}
		case opt == "freq" && more && o.idle < 0:
			i++
			if o.freq, ok = c.intArg(c.argv[i]); !ok {
				return o, false
			}
			if o.freq < 0 || o.freq > 255 {
				c.err("ERR Invalid FREQ value, must be >= 0 and <= 255")
				return o, false
			}
		default:
			c.syntax()
			return o, false
		}
	}
	return o, true
}

// restore mirrors cluster.c:restoreCommand.
func restore(e *Engine, c *Client) {
	opt, ok := c.restoreOptions()
	if !ok {
		return
	}
	key := c.argv[1]
	old := e.DB.Lookup(key, e.now)
	if old != nil && !opt.replace {
		c.err("BUSYKEY Target key name already exists.")
		return
	}
	ttl, ok := c.intArg(c.argv[2])
	if !ok {
		return
	}
	if ttl < 0 {
		c.err("ERR Invalid TTL value, must be >= 0")
		return
	}
	if !rdb.DumpOK(c.argv[3]) && !(e.debugging.anySum && rdb.DumpReadable(c.argv[3])) {
		c.err("ERR DUMP payload version or checksum are wrong")
		return
	}
	e.stats.payloadsChecked++
	o, err := rdb.ParseDump(c.argv[3])
	if err != nil {
		e.logf(cluster.LevelVerbose, "RESTORE of %s: %v", e.private(strconv.Quote(string(key))), err)
		c.err("ERR Bad data format")
		return
	}
	if ttl > 0 && !opt.absolute {
		ttl += e.now
		e.repeat(strings.ToUpper(c.cmd.Name), slices.Concat([][]byte{key, itob(ttl)}, c.argv[3:], [][]byte{[]byte("ABSTTL")})...)
	}
	if ttl != 0 && e.overdue(ttl) {
		e.stats.expired++
		if old != nil {
			e.DB.Delete(key)
			e.repeat(e.deletion("lazyfree-lazy-server-del"), key)
			e.deleted(key)
		}
		c.ok()
		return
	}
	e.renew(key, o, ttl, func() { e.event(genericEvents, "restore", key) })
	if opt.idle >= 0 && !e.DB.Limits.Frequency {
		e.DB.SetIdle(o, opt.idle)
	} else if opt.freq >= 0 && e.DB.Limits.Frequency {
		e.DB.SetCount(o, int(opt.freq))
	}
	c.ok()
}
