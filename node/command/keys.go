package command

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

func init() {
	register(map[string]handler{
		"del":             del,
		"unlink":          del,
		"exists":          quietly(exists),
		"touch":           exists,
		"type":            quietly(typeCmd),
		"keys":            keysCmd,
		"dbsize":          dbSize,
		"randomkey":       anyKeys(randomKey),
		"rename":          rename,
		"renamenx":        rename,
		"copy":            copyCmd,
		"flushall":        flush,
		"flushdb":         flush,
		"object|encoding": objectEncoding,
		"object|refcount": objectRefcount,
		"object|idletime": objectIdleTime,
		"object|freq":     objectFreq,
	})
}

func del(e *Engine, c *Client) {
	n := 0
	for _, k := range c.argv[1:] {
		if e.DB.Lookup(k, e.now) != nil && e.DB.Delete(k) {
			e.deleted(k)
			n++
		}
	}
	c.int(int64(n))
}

// quietly runs a command that does not count as a use of its keys (db.c:LOOKUP_NOTOUCH).
func quietly(h handler) handler {
	return func(e *Engine, c *Client) {
		e.DB.Access.Quiet = true
		h(e, c)
		e.DB.Access.Quiet = false
	}
}

func exists(e *Engine, c *Client) {
	n := 0
	for _, k := range c.argv[1:] {
		n += b2i(e.find(k) != nil)
	}
	c.int(int64(n))
}

func typeCmd(e *Engine, c *Client) {
	if o := e.DB.Lookup(c.argv[1], e.now); o != nil {
		c.status(o.Kind.String())
	} else {
		c.status("none")
	}
}

// keysCmd mirrors db.c:keysCommand, with the slot of a pattern that hashes to one.
func keysCmd(e *Engine, c *Client) {
	p := string(c.argv[1])
	var names []string
	match := func(o *store.Object) {
		if e.visible(o) && (p == "*" || glob.Match(p, o.Key(), false)) {
			names = append(names, o.Key())
		}
	}
	if only := patternSlot(p); only >= 0 {
		e.DB.EachInSlot(uint16(only), e.now, match)
	} else {
		e.DB.Each(e.now, match)
	}
	c.array(len(names))
	for _, n := range names {
		c.text(n)
	}
}

// patternSlot is the slot that all matches of a pattern have, -1 if they may
// have several. Mirrors cluster.c:patternHashSlot.
func patternSlot(p string) int {
	open := -1 // of the first '{'; -2 when its tag is empty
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

// parseUint mirrors util.c:string2ull: what strtoull takes whole, with spaces before it and a sign that may
// wrap, except a number that is a negative one of 64 bits.
func parseUint(s string) (uint64, bool) {
	if n, ok := table.ParseInt([]byte(s)); ok {
		return uint64(n), n >= 0
	}
	digits, negative := strings.TrimLeft(s, " \t\n\v\f\r"), false
	if strings.HasPrefix(digits, "-") || strings.HasPrefix(digits, "+") {
		digits, negative = digits[1:], digits[0] == '-'
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}

// randomKey mirrors db.c:dbRandomKey.
func randomKey(e *Engine, c *Client) {
	const tries = 100
	volatile := e.DB.Len() == e.DB.Expires()
	for n := 1; ; n++ {
		o := e.randomVisible()
		if o == nil || n > 100*tries {
			c.null()
			return
		}
		// Where expired keys stay and there may be no others, one of them has to do.
		if volatile && e.DB.KeepExpired && n >= tries || e.DB.Lookup([]byte(o.Key()), e.now) != nil {
			c.text(o.Key())
			return
		}
	}
}

// randomVisible is a key of a slot that this node serves, nil if it finds none.
func (e *Engine) randomVisible() *store.Object {
	for range 16 {
		o := e.DB.Any(func(n int) int { return int(e.rand.Uint64() % uint64(n)) })
		if o == nil || e.visible(o) {
			return o
		}
	}
	return nil
}

// anyKeys runs a command that comes upon keys which nobody named, and so deletes expired ones. Each of them goes by itself, not in a
// transaction; in one they stay where lazyexpire-nested-arbitrary-keys says so. Mirrors db.c:confAllowsExpireDel and
// server.c:propagatePendingCommands.
func anyKeys(h handler) handler {
	return quietly(func(e *Engine, c *Client) {
		keep := e.DB.KeepExpired
		if e.nested > 1 {
			e.DB.KeepExpired = keep || !e.Config.Bool("lazyexpire-nested-arbitrary-keys")
		} else {
			e.journal.apart = true
		}
		h(e, c)
		e.DB.KeepExpired = keep
	})
}

// visible reports whether KEYS, SCAN and RANDOMKEY show a key: those of a slot
// that this node neither serves nor imports are hidden
// (db.c:accessKeysShouldSkipDictIndex).
func (e *Engine) visible(o *store.Object) bool { return e.accessible(slot.Of([]byte(o.Key()))) }

// dbSize counts all keys on a master where none arrive or go with their slots, else the visible ones.
// Mirrors db.c:dbSize.
func dbSize(e *Engine, c *Client) {
	total := e.DB.Len()
	if e.Cluster.Replica() || e.moves.Importing() || e.moves.AnyTrim() {
		used := e.DB.Populated()
		for s := used.Next(0); s >= 0; s = used.Next(s + 1) {
			if !e.accessible(uint16(s)) {
				total -= e.DB.CountInSlot(uint16(s))
			}
		}
	}
	c.int(int64(total))
}

// rename mirrors db.c:renameGenericCommand.
func rename(e *Engine, c *Client) {
	nx := c.cmd.Name == "renamenx"
	from, to := c.argv[1], c.argv[2]
	o := e.DB.Lookup(from, e.now)
	if o == nil {
		c.err("ERR no such key")
		return
	}
	answer := func(n int64) {
		if nx {
			c.int(n)
		} else {
			c.ok()
		}
	}
	if string(from) == string(to) {
		answer(0)
		return
	}
	if nx && e.DB.Lookup(to, e.now) != nil {
		c.int(0)
		return
	}
	expire := o.Expire()
	e.DB.Delete(from)
	e.signalWatchers(from)
	e.renew(to, o, expire, func() {
		e.event(genericEvents, "rename_from", from)
		e.event(genericEvents, "rename_to", to)
	})
	answer(1)
}

// copyCmd mirrors db.c:copyCommand.
func copyCmd(e *Engine, c *Client) {
	replace := false
	for i := 3; i < len(c.argv); i++ {
		switch {
		case table.IsOption(c.argv[i], "replace"):
			replace = true
		case table.IsOption(c.argv[i], "db") && i+1 < len(c.argv):
			i++
			switch n, ok := c.int32Arg(c.argv[i]); {
			case !ok:
				return
			case n != 0:
				c.err(noSuchDB)
				return
			}
		default:
			c.syntax()
			return
		}
	}
	from, to := c.argv[1], c.argv[2]
	if string(from) == string(to) {
		c.err("ERR source and destination objects are the same")
		return
	}
	o := e.find(from)
	if o == nil {
		c.int(0)
		return
	}
	if e.DB.Lookup(to, e.now) != nil && !replace {
		c.int(0)
		return
	}
	e.renew(to, o.Clone(), o.Expire(), func() { e.event(genericEvents, "copy_to", to) })
	c.int(1)
}

// flush mirrors db.c:flushallCommand; both do the same with one database.
func flush(e *Engine, c *Client) {
	if len(c.argv) > 2 || len(c.argv) == 2 && !table.IsOption(c.argv[1], "async") && !table.IsOption(c.argv[1], "sync") {
		c.syntax()
		return
	}
	e.cancelMoves(string(c.argv[0]))
	e.moves.CancelTrims()
	e.touchedAll()
	e.journal.changed = true // also where nothing was there
	e.DB.Flush()
	e.slotUse = nil
	if c.cmd.Name == "flushall" && e.saves.running {
		e.host.StopSaving()
		e.SaveGivenUp()
	}
	if c.cmd.Name == "flushall" && !c.obeyed() && e.Config.Text("save") != "" {
		_ = e.saveNow() // so that the old keys do not come back (db.c:flushAllDataAndResetRDB); a failure is logged
	}
	async := len(c.argv) == 2 && table.IsOption(c.argv[1], "async") || len(c.argv) == 1 && e.Config.Bool("lazyfree-lazy-user-flush")
	if !async && !c.has(denyBlocking) { // Redis frees the memory first, in a thread, and the client waits for it: what it is told comes before
		c.Out = append(c.Out, e.later...)
		e.later = e.later[:0]
	}
	c.ok()
}

// objectEncoding answers the names that Redis has for values of this size.
func objectEncoding(e *Engine, c *Client) {
	o := e.DB.Peek(c.argv[2], e.now)
	if o == nil {
		c.null()
		return
	}
	c.text(e.encoding(o))
}

func (e *Engine) encoding(o *store.Object) string { return o.EncodingName(e.DB.Limits) }

// limits are the directives by which values are encoded.
func (e *Engine) limits() store.Limits {
	n := func(directive string) int { return int(min(e.Config.Int(directive), math.MaxInt32)) }
	return store.Limits{
		IntsetEntries: n("set-max-intset-entries"),
		SetEntries:    n("set-max-listpack-entries"), SetValue: n("set-max-listpack-value"),
		HashEntries: n("hash-max-listpack-entries"), HashValue: n("hash-max-listpack-value"),
		ZSetEntries: n("zset-max-listpack-entries"), ZSetValue: n("zset-max-listpack-value"),
		ListSize:  n("list-max-listpack-size"),
		Changes:   strings.HasSuffix(e.Config.Text("maxmemory-policy"), "-lrm"),
		Frequency: strings.HasSuffix(e.Config.Text("maxmemory-policy"), "-lfu"),
		LogFactor: n("lfu-log-factor"), DecayTime: n("lfu-decay-time"),
		ChunkLists: e.DB.Limits.ChunkLists, PlainItem: e.DB.Limits.PlainItem,
	}
}

func objectIdleTime(e *Engine, c *Client) {
	switch o := e.DB.Peek(c.argv[2], e.now); {
	case o == nil:
		c.null()
	case e.DB.Limits.Frequency:
		c.err("ERR An LFU maxmemory policy is selected, idle time not tracked. " + policyChanged)
	default:
		c.int(e.DB.Idle(o))
	}
}

func objectFreq(e *Engine, c *Client) {
	switch o := e.DB.Peek(c.argv[2], e.now); {
	case o == nil:
		c.null()
	case !e.DB.Limits.Frequency:
		c.err("ERR An LFU maxmemory policy is not selected, access frequency not tracked. " + policyChanged)
	default:
		c.int(int64(e.DB.Count(o)))
	}
}

const policyChanged = "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."

func objectRefcount(e *Engine, c *Client) {
	if e.DB.Peek(c.argv[2], e.now) == nil {
		c.null()
	} else {
		c.int(1)
	}
}
