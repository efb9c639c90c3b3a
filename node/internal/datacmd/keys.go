package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// NoSuchDB is the error for any database but 0. In standalone mode the node behaves like Redis with "databases 1".
const NoSuchDB = "ERR DB index is out of range"

const noSuchKey = "ERR no such key"

func del(ks *Keyspace, c *client.Conn) {
	n := 0
	for _, k := range c.Argv[1:] {
		if ks.DB.Lookup(k, ks.now()) != nil && ks.DB.Delete(k) {
			ks.Deleted(k)
			n++
		}
	}
	c.Int(int64(n))
}

// quietly wraps a command that does not update its keys' LRU or LFU data (db.c:LOOKUP_NOTOUCH).
func quietly(h handler) handler {
	return func(ks *Keyspace, c *client.Conn) {
		ks.DB.Access.Quiet = true
		h(ks, c)
		ks.DB.Access.Quiet = false
	}
}

func exists(ks *Keyspace, c *client.Conn) {
	n := 0
	for _, k := range c.Argv[1:] {
		n += cstr.BoolInt(ks.lookupRead(k) != nil)
	}
	c.Int(int64(n))
}

func typeCmd(ks *Keyspace, c *client.Conn) {
	if o := ks.DB.Lookup(c.Argv[1], ks.now()); o != nil {
		c.Status(o.Kind.String())
	} else {
		c.Status("none")
	}
}

// length returns the handler of STRLEN, LLEN, HLEN, SCARD, ZCARD or XLEN.
func length(kind store.Kind) handler {
	return func(ks *Keyspace, c *client.Conn) {
		if o := ks.readOr(c, kind, replyZero); o != nil {
			c.Int(int64(o.Size()))
		}
	}
}

// keysCmd mirrors db.c:keysCommand. It scans only one slot if the pattern allows that.
func keysCmd(ks *Keyspace, c *client.Conn) {
	p := string(c.Argv[1])
	var names []string
	match := func(o *store.Object) {
		if ks.Visible(o) && (p == "*" || glob.Match(p, o.Key(), false)) {
			names = append(names, o.Key())
		}
	}
	if only := patternSlot(p); only >= 0 {
		ks.DB.EachInSlot(uint16(only), ks.now(), match)
	} else {
		ks.DB.Each(ks.now(), match)
	}
	c.Texts(names)
}

// patternSlot returns the slot of all keys that match a pattern, or -1 if they may differ. Mirrors cluster.c:patternHashSlot.
func patternSlot(p string) int {
	open := -1 // the index of the first '{'; -2 if its tag is empty
	for i := range len(p) {
		switch p[i] {
		case '*', '?', '[', '\\':
			return -1
		case '{':
			if open == -1 {
				open = i
			}
		case '}':
			if open >= 0 && i == open+1 {
				open = -2
			} else if open >= 0 {
				return int(slot.CRC16([]byte(p[open+1:i])) % slot.Count)
			}
		}
	}
	return int(slot.Of([]byte(p)))
}

// randomKey mirrors db.c:dbRandomKey.
func randomKey(ks *Keyspace, c *client.Conn) {
	const tries = 100
	volatile := ks.DB.Len() == ks.DB.Expires()
	for n := 1; ; n++ {
		o := ks.randomVisible()
		if o == nil || n > 100*tries {
			c.Null()
			return
		}
		// If expired keys cannot be deleted and all keys may be expired, return one anyway.
		if volatile && ks.DB.KeepExpired && n >= tries || ks.DB.Lookup([]byte(o.Key()), ks.now()) != nil {
			c.Text(o.Key())
			return
		}
	}
}

// randomVisible returns a random visible key, or nil if it finds none.
func (ks *Keyspace) randomVisible() *store.Object {
	for range 16 {
		o := ks.DB.Any(ks.randomIndex)
		if o == nil || ks.Visible(o) {
			return o
		}
	}
	return nil
}

// anyKeys wraps a command that visits arbitrary keys and so may expire them. The deletions are propagated without MULTI. Inside a
// transaction or script, they happen only with lazyexpire-nested-arbitrary-keys. Mirrors db.c:confAllowsExpireDel and
// server.c:propagatePendingCommands.
func anyKeys(h handler) handler {
	return quietly(func(ks *Keyspace, c *client.Conn) {
		keep := ks.DB.KeepExpired
		if ks.Clients.Depth > 1 {
			ks.DB.KeepExpired = keep || !ks.Settings.LazyExpireNestedArbitraryKeys
		} else {
			ks.propagation.NoTransaction = true
		}
		h(ks, c)
		ks.DB.KeepExpired = keep
	})
}

// Visible reports whether KEYS, SCAN and RANDOMKEY show a key: its slot must be served or imported (db.c:accessKeysShouldSkipDictIndex).
func (ks *Keyspace) Visible(o *store.Object) bool {
	return ks.server.Accessible(slot.Of([]byte(o.Key())))
}

// rename mirrors db.c:renameGenericCommand.
func rename(ks *Keyspace, c *client.Conn) {
	nx := c.Cmd.Name == "renamenx"
	from, to := c.Argv[1], c.Argv[2]
	o := ks.DB.Lookup(from, ks.now())
	if o == nil {
		c.Err(noSuchKey)
		return
	}
	answer := func(n int64) {
		if nx {
			c.Int(n)
		} else {
			c.OK()
		}
	}
	if string(from) == string(to) {
		answer(0)
		return
	}
	if nx && ks.DB.Lookup(to, ks.now()) != nil {
		c.Int(0)
		return
	}
	expire := o.Expire()
	ks.DB.Delete(from)
	ks.server.KeyModified(from)
	ks.addKey(to, o, expire, func() {
		ks.Notify(event.Generic, "rename_from", from)
		ks.Notify(event.Generic, "rename_to", to)
	})
	answer(1)
}

// copyCmd mirrors db.c:copyCommand.
func copyCmd(ks *Keyspace, c *client.Conn) {
	replace := false
	for i := 3; i < len(c.Argv); i++ {
		switch {
		case table.IsOption(c.Argv[i], "replace"):
			replace = true
		case table.IsOption(c.Argv[i], "db") && i+1 < len(c.Argv):
			i++
			switch n, ok := c.Int32Arg(c.Argv[i]); {
			case !ok:
				return
			case n != 0:
				c.Err(NoSuchDB)
				return
			}
		default:
			c.SyntaxError()
			return
		}
	}
	from, to := c.Argv[1], c.Argv[2]
	if string(from) == string(to) {
		c.Err("ERR source and destination objects are the same")
		return
	}
	o := ks.lookupRead(from)
	if o == nil || ks.DB.Lookup(to, ks.now()) != nil && !replace {
		c.Int(0)
		return
	}
	ks.addKey(to, o.Clone(), o.Expire(), func() { ks.Notify(event.Generic, "copy_to", to) })
	c.Int(1)
}

// object returns the handler of an OBJECT subcommand. A missing key gets null.
func object(reply func(ks *Keyspace, c *client.Conn, o *store.Object)) handler {
	return func(ks *Keyspace, c *client.Conn) {
		if o := ks.DB.Peek(c.Argv[2], ks.now()); o != nil {
			reply(ks, c, o)
		} else {
			c.Null()
		}
	}
}

// objectEncoding replies with the encoding that the value would have in Redis.
func objectEncoding(ks *Keyspace, c *client.Conn, o *store.Object) {
	c.Text(o.EncodingName(ks.DB.Limits))
}

func objectIdleTime(ks *Keyspace, c *client.Conn, o *store.Object) {
	if ks.DB.Limits.Frequency {
		c.Err("ERR An LFU maxmemory policy is selected, idle time not tracked. " + policyChanged)
	} else {
		c.Int(ks.DB.Idle(o))
	}
}

func objectFreq(ks *Keyspace, c *client.Conn, o *store.Object) {
	if ks.DB.Limits.Frequency {
		c.Int(int64(ks.DB.Count(o)))
	} else {
		c.Err("ERR An LFU maxmemory policy is not selected, access frequency not tracked. " + policyChanged)
	}
}

const policyChanged = "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."

func objectRefcount(_ *Keyspace, c *client.Conn, _ *store.Object) { c.Int(1) }
