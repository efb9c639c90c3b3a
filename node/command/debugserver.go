package command

import (
	"bytes"
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// debugStringMatch matches random texts against random patterns, to show that matching terminates.
func (e *Engine) debugStringMatch(c *client.Conn) {
	const times, longest = 100_000, 32
	text := func() string {
		b := make([]byte, e.env.Rand.Uint64()%longest)
		for i := range b {
			b[i] = "*?[]^-\\ab\x00\xff"[e.env.Rand.Uint64()%11]
		}
		return string(b)
	}
	for range times {
		glob.Match(text(), text(), e.env.Rand.Uint64()%2 == 0)
	}
	c.Status("Apparently Redis did not crash: test passed")
}

func (e *Engine) debugKillLink(c *client.Conn) {
	if !table.IsOption(c.Argv[2], "kill") {
		c.SubcommandSyntaxError()
		return
	}
	r := cluster.KillLink{Node: string(c.Argv[4])}
	switch table.Option(c.Argv[3]) {
	case "to":
		r.Direction = cluster.LinkTo
	case "from":
		r.Direction = cluster.LinkFrom
	case "all":
		r.Direction = cluster.LinkAll
	}
	if a := e.request(r); a.Err() {
		c.Err(a.Text)
		return
	}
	if r.Direction == 0 { // Redis answers an unknown direction with the error and +OK after it.
		c.Err("ERR Unknown direction " + cstr.String(c.Argv[3]))
	}
	c.OK()
}

// debugReplPause implements DEBUG REPL-PAUSE. At on-streaming-repl-buf the process stops until SIGCONT; if the node shares its process,
// only the import stops, until the pause is cleared. The other points have no effect.
func (e *Engine) debugReplPause(c *client.Conn) {
	switch at := table.Option(c.Argv[2]); at {
	case "clear", "on-streaming-repl-buf":
		e.migration.HoldStream(at != "clear")
	case "after-fork", "before-rdb-channel":
	default:
		c.SubcommandSyntaxError()
		return
	}
	c.OK()
}

// debugReplyBuffer changes when the reply buffer of an idle client shrinks, see [client.Registry.Buffers].
func (e *Engine) debugReplyBuffer(c *client.Conn) {
	d, value := e.clients, c.Argv[3]
	switch what := table.Option(c.Argv[2]); {
	case what == "resizing":
		d.FixedReplyBuffer = cstr.Atof(value) == 0
	case what != "peak-reset-time":
		c.SubcommandSyntaxError()
		return
	case table.IsOption(value, "never"):
		d.ReplyPeakReset = math.MaxInt64
	case table.IsOption(value, "reset"):
		d.ReplyPeakReset = compat.ReplyPeakReset
	default:
		ms, ok := c.IntArg(value)
		if !ok {
			return
		}
		if d.ReplyPeakReset = ms; ms < 0 {
			d.ReplyPeakReset = math.MaxInt64
		}
	}
	c.OK()
}

func debugPanic(_ *Engine, c *client.Conn) {
	panic("DEBUG " + strings.ToUpper(table.Option(c.Argv[1])))
}

func debugLog(e *Engine, c *client.Conn) {
	e.env.Logf(cluster.LevelWarning, "DEBUG LOG: %s", c.Argv[2])
	c.OK()
}

func debugLeak(e *Engine, c *client.Conn) {
	e.debug.leaked = append(e.debug.leaked, bytes.Clone(c.Argv[2]))
	c.OK()
}

func debugDropFilter(e *Engine, c *client.Conn) {
	if v, ok := c.IntArg(c.Argv[2]); ok {
		e.debug.dropFilter = int(max(min(v, math.MaxInt32), -1))
		e.configure()
		c.OK()
	}
}

func debugSecret(e *Engine, c *client.Conn) {
	secret := e.Cluster.Secret()
	c.Int(int64(slot.CRC16(secret[:])))
}

func debugMarkInternal(_ *Engine, c *client.Conn) {
	switch {
	case len(c.Argv) == 2:
		c.Flags |= client.Internal
	case table.IsOption(c.Argv[2], "unmark"):
		c.Flags &^= client.Internal
	default:
		c.SubcommandSyntaxError()
		return
	}
	c.OK()
}

func debugChangeReplID(e *Engine, c *client.Conn) {
	e.env.Logf(cluster.LevelNotice, "Changing replication IDs after receiving DEBUG change-repl-id")
	e.downstream.Backlog.Rename(e.downstream.NewID())
	c.OK()
}

func debugReplicate(e *Engine, c *client.Conn) {
	if e.upstream.Following() == nil && e.downstream.Backlog.Active() {
		e.downstream.Feed(resp.AppendCommand(nil, c.Argv[2:]...))
	}
	c.OK()
}

func debugRewriteAll(e *Engine, c *client.Conn) {
	e.Config.WriteAll(true)
	defer e.Config.WriteAll(false)
	if err := e.rewriteConfig(); err != nil {
		c.Err("ERR CONFIG-REWRITE-FORCE-ALL failed: " + err.Error())
		return
	}
	c.OK()
}

func debugScript(e *Engine, c *client.Conn) {
	if len(c.Argv[2]) != 40 && !table.IsOption(c.Argv[2], "list") {
		c.SubcommandSyntaxError()
	} else if refusal := e.scripts.LogScripts(string(c.Argv[2])); refusal != "" {
		c.Err(refusal)
	} else {
		c.OK()
	}
}

func debugPackedThreshold(e *Engine, c *client.Conn) {
	const limit = 1<<32 - 1<<20
	size, ok := config.ParseMemory(cstr.String(c.Argv[2]))
	if !ok || size < 0 || size > limit {
		c.Err("ERR argument must be a memory value bigger than 1 and smaller than 4gb")
		return
	}
	e.DB.Limits.PlainItem = size
	c.OK()
}

func debugKeySizesAssert(e *Engine, c *client.Conn) {
	if on, ok := c.IntArg(c.Argv[2]); ok {
		e.debug.assertSizes = on != 0
		c.OK()
	}
}

func debugAllocSizeAssert(_ *Engine, c *client.Conn) {
	if on, ok := c.IntArg(c.Argv[2]); ok {
		okIf(c, on == 0, "the memory of a slot is computed on demand, so there is no counter to check")
	}
}

func debugFailPoint(e *Engine, c *client.Conn) {
	if !e.migration.SetFailPoint(string(c.Argv[2]), string(c.Argv[3])) {
		c.Err("ERR Failed to set ASM fail point")
		return
	}
	e.performMigration()
	c.OK()
}

func debugTrimMethod(e *Engine, c *client.Conn) {
	delay := int64(0)
	if len(c.Argv) > 3 {
		delay = int64(cstr.Atof(c.Argv[3]))
	}
	stale, ok := e.migration.SetTrimMethod(string(c.Argv[2]), delay)
	if !ok {
		c.Err("ERR Failed to set ASM trim method")
		return
	}
	if stale {
		owned, all := e.Cluster.Owned(), slot.Full()
		e.clearSlots(new(all.Minus(&owned)))
	}
	e.performMigration()
	c.OK()
}
