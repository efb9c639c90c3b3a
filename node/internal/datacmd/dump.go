package datacmd

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// Encoder returns an RDB encoder with the current settings.
func (ks *Keyspace) Encoder() *rdb.Encoder {
	if ks.encoder == nil {
		ks.encoder = rdb.NewEncoder()
	}
	ks.encoder.Limits, ks.encoder.Compress = *ks.DB.Limits, ks.Settings.RDBCompression
	return ks.encoder
}

// dump mirrors cluster.c:dumpCommand.
func dump(ks *Keyspace, c *client.Conn) {
	if o := ks.lookupRead(c.Argv[1]); o == nil {
		c.Null()
	} else {
		c.Bulk(ks.Encoder().Dump(o))
	}
}

type restoreOptions struct {
	replace, absolute bool
	idle, freq        int64 // IDLETIME in seconds, and FREQ; -1 if absent
}

func parseRestoreOptions(c *client.Conn) (o restoreOptions, ok bool) {
	o.idle, o.freq = -1, -1
	for i := 4; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch opt := table.Option(c.Argv[i]); {
		case opt == "replace":
			o.replace = true
		case opt == "absttl":
			o.absolute = true
		case opt == "idletime" && more && o.freq < 0:
			i++
			if o.idle, ok = c.IntArg(c.Argv[i]); !ok {
				return o, false
			}
			if o.idle < 0 {
				c.Err("ERR Invalid IDLETIME value, must be >= 0")
				return o, false
			}
		case opt == "freq" && more && o.idle < 0:
			i++
			if o.freq, ok = c.IntArg(c.Argv[i]); !ok {
				return o, false
			}
			if o.freq < 0 || o.freq > 255 {
				c.Err("ERR Invalid FREQ value, must be >= 0 and <= 255")
				return o, false
			}
		default:
			c.SyntaxError()
			return o, false
		}
	}
	return o, true
}

// restore mirrors cluster.c:restoreCommand.
func restore(ks *Keyspace, c *client.Conn) {
	opt, ok := parseRestoreOptions(c)
	if !ok {
		return
	}
	key := c.Argv[1]
	old := ks.DB.Lookup(key, ks.now())
	if old != nil && !opt.replace {
		c.Err("BUSYKEY Target key name already exists.")
		return
	}
	ttl, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if ttl < 0 {
		c.Err("ERR Invalid TTL value, must be >= 0")
		return
	}
	if !rdb.DumpOK(c.Argv[3]) && !(ks.SkipChecksum && rdb.DumpReadable(c.Argv[3])) {
		c.Err("ERR DUMP payload version or checksum are wrong")
		return
	}
	ks.stats.PayloadsChecked++
	o, err := rdb.ParseDump(c.Argv[3])
	if err != nil {
		ks.Logf(cluster.LevelVerbose, "RESTORE of %s: %v", ks.Redact(strconv.Quote(string(key))), err)
		c.Unable("ERR Bad data format")
		return
	}
	relative := ttl > 0 && !opt.absolute
	if relative && ttl > math.MaxInt64-ks.now() {
		c.Err("ERR invalid expire time in '" + c.Cmd.Name + "' command")
		return
	}
	if relative {
		ttl += ks.now()
	}
	if ttl != 0 && ks.alreadyExpired(ttl) {
		ks.stats.Expired++
		if old != nil {
			ks.DB.Delete(key)
			ks.propagation.Replace(propagate.Del(ks.Settings.LazyFreeLazyServerDel), key)
			ks.Deleted(key)
		}
		c.OK()
		return
	}
	if relative {
		ks.propagation.Replace(strings.ToUpper(c.Cmd.Name), slices.Concat([][]byte{key, cstr.FormatInt(ttl)}, c.Argv[3:], [][]byte{[]byte("ABSTTL")})...)
	}
	ks.addKey(key, o, ttl, func() { ks.Notify(event.Generic, "restore", key) })
	if opt.idle >= 0 && !ks.DB.Limits.Frequency {
		ks.DB.SetIdle(o, opt.idle)
	} else if opt.freq >= 0 && ks.DB.Limits.Frequency {
		ks.DB.SetCount(o, int(opt.freq))
	}
	c.OK()
}
