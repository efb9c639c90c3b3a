package command

import (
	"fmt"
	"math"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// debugging is what DEBUG has changed of how the node runs.
type debugging struct {
	noCron   bool  // nothing is done because of the time alone
	anySum   bool  // checksums may be wrong
	logDelay int64 // before a write to the append-only file, microseconds
	leaked   [][]byte

	assertSizes      bool  // the key size histograms are checked after every command
	fixedReplyBuffer bool  // reply buffers do not shrink
	replyPeakReset   int64 // how long a client is idle before its reply buffer shrinks, ms
}

// CronPaused reports whether the driver does nothing because of the time alone (DEBUG PAUSE-CRON).
func (e *Engine) CronPaused() bool { return e.debugging.noCron }

// VerifiesFiles reports whether the checksum of a file of the keyspace must be right.
func (e *Engine) VerifiesFiles() bool { return e.Config.Bool("rdbchecksum") && !e.debugging.anySum }

// DelayLog waits as DEBUG AOF-FLUSH-SLEEP wants it; the driver calls it before it writes to the append-only file.
func (e *Engine) DelayLog() {
	if e.debugging.logDelay > 0 {
		e.host.Sleep(e.debugging.logDelay)
	}
}

// debugServer executes the subcommands of DEBUG about the server, and says whether there is such a one.
func (e *Engine) debugServer(c *Client, sub string) bool {
	n := len(c.argv)
	switch {
	case sub == "pause-cron" && n == 3:
		e.debugging.noCron = atof(c.argv[2]) != 0
	case sub == "set-skip-checksum-validation" && n == 3:
		e.debugging.anySum = atof(c.argv[2]) != 0
	case sub == "aof-flush-sleep" && n == 3:
		e.debugging.logDelay = int64(min(atof(c.argv[2]), math.MaxInt32))
	case sub == "leak" && n == 3:
		e.debugging.leaked = append(e.debugging.leaked, cloneArgs(c.argv[2:])...)
	case sub == "change-repl-id" && n == 2:
		e.logf(cluster.LevelNotice, "Changing replication IDs after receiving DEBUG change-repl-id")
		e.history.Rename(e.newID())
	case sub == "replicate" && n >= 3:
		if e.following() == nil && e.history.Active() {
			e.feed(resp.AppendCommand(nil, c.argv[2:]...))
		}
	case sub == "config-rewrite-force-all" && n == 2:
		e.Config.WriteAll(true)
		err := e.rewriteConfig()
		e.Config.WriteAll(false)
		if err != nil {
			c.err("ERR CONFIG-REWRITE-FORCE-ALL failed: " + err.Error())
			return true
		}
	case sub == "stringmatch-test" && n == 2:
		e.testMatching()
		c.status("Apparently Redis did not crash: test passed")
		return true
	case sub == "script" && n == 3 && (len(c.argv[2]) == 40 || table.IsOption(c.argv[2], "list")):
		if wrong := e.debugScripts(string(c.argv[2])); wrong != "" {
			c.err(wrong)
			return true
		}
	case sub == "htstats" && n >= 3:
		e.debugTables(c)
		return true
	case sub == "sdslen" && n == 3:
		e.debugString(c)
		return true
	default:
		return false
	}
	c.ok()
	return true
}

// debugScripts logs the cached scripts, or one of them.
func (e *Engine) debugScripts(which string) (wrong string) {
	if e.Config.Bool("hide-user-data-from-log") {
		return "ERR DEBUG SCRIPT is disabled when hide-user-data-from-log is enabled"
	}
	show := func(s *cached) { e.logf(cluster.LevelWarning, "SCRIPT SHA: %s\n%s", s.sha, s.body) }
	if len(which) == 40 {
		s := e.scripts[which]
		if s == nil {
			return noScript
		}
		show(s)
		return ""
	}
	for _, s := range e.scripts {
		show(s)
	}
	return ""
}

// debugTables tells of the tables of the keyspace. Those of this node have no chains, which FULL is about.
func (e *Engine) debugTables(c *Client) {
	if db, ok := c.intArg(c.argv[2]); !ok {
		return
	} else if db != 0 {
		c.err("ERR Out of range database")
		return
	}
	section := func(name string, size, used int) string {
		text := "[" + name + " HT]\n"
		if used > 0 {
			text += fmt.Sprintf("Hash table 0 stats (main hash table):\n table size: %d\n number of elements: %d\n", size, used)
		}
		return text
	}
	expires := e.DB.Expires()
	c.verbatim([]byte(section("Dictionary", e.DB.Places(), e.DB.Len()) + section("Expires", expires, expires)))
}

// debugString tells how long a key and its string are, and how much memory they have.
func (e *Engine) debugString(c *Client) {
	o := e.DB.Held(string(c.argv[2]))
	switch {
	case o == nil:
		c.err("ERR no such key")
	case o.Kind != store.String || e.encoding(o) == "int":
		c.err("ERR Not an sds encoded string.")
	default:
		c.status(fmt.Sprintf("key_sds_len:%d, key_sds_avail:0, key_zmalloc: %d, val_sds_len:%d, val_sds_avail:%d, val_zmalloc: %d",
			len(o.Key()), o.Bytes()-int64(cap(o.Str)), len(o.Str), cap(o.Str)-len(o.Str), cap(o.Str)))
	}
}

// testMatching matches texts and patterns of any bytes, which must end.
func (e *Engine) testMatching() {
	const times, longest = 100_000, 32
	text := func() string {
		b := make([]byte, e.rand.Uint64()%longest)
		for i := range b {
			b[i] = "*?[]^-\\ab\x00\xff"[e.rand.Uint64()%11]
		}
		return string(b)
	}
	for range times {
		glob.Match(text(), text(), e.rand.Uint64()%2 == 0)
	}
}
