package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

func init() { register(map[string]handler{"trimslots": trimSlots}) }

// clearSlots deletes the keys of slots that are not served any more. Nobody is told but those who watch one of them.
// Mirrors cluster_asm.c:asmTriggerBackgroundTrim.
func (e *Engine) clearSlots(slots *slot.Set) {
	for k := range e.watchers {
		if slots.Has(slot.Of([]byte(k))) && e.DB.Holds(k) {
			e.dirtyWatchers([]byte(k))
		}
	}
	e.invalidateAll()
	used := e.DB.Populated()
	both := used.Intersect(slots)
	for s := range both.All() {
		e.stats.lazyFreed += int64(e.DB.ClearSlot(s))
	}
}

// Snapshot is all keys but those that are about to go with their slots; left is how many these are.
// Mirrors what rdb.c:rdbSaveDb and aof.c:rewriteAppendOnlyFileRio leave out.
func (e *Engine) Snapshot() (s *store.Snapshot, left int) {
	if !e.moves.AnyTrim() {
		return e.DB.Snapshot(), 0
	}
	doomed, all := e.moves.Doomed(), slot.Full()
	stay := all.Minus(&doomed)
	s = e.DB.SnapshotOf(&stay)
	return s, e.DB.Len() - s.Keys
}

// awaitsTrim reports whether a key is about to go with its slot. Mirrors cluster_asm.c:asmIsKeyInTrimJob.
func (e *Engine) awaitsTrim(key []byte) bool {
	doomed := e.moves.Doomed()
	return doomed.Has(slot.Of(key))
}

// repeatTrim makes the append-only file and the replicas delete the keys of slots, too. Mirrors cluster_asm.c:propagateTrimSlots.
func (e *Engine) repeatTrim(slots *slot.Set) {
	var bounds [][]byte
	for lo, hi := range slots.Ranges() {
		bounds = append(bounds, itob(int64(lo)), itob(int64(hi)))
	}
	e.also("TRIMSLOTS", append([][]byte{[]byte("RANGES"), itob(int64(len(bounds) / 2))}, bounds...)...)
	if e.running == nil {
		e.commit()
	}
}

// Keys that go one after another: how many at a time, and how long the next wait, in ms (databasesCron; asmActiveTrimCycle looks at the
// clock after every 32).
const (
	trimKeys     = 20_000
	slowTrimKeys = 32
	trimPeriod   = 100
)

// trimSome deletes some of the keys that are to go one after another. Mirrors cluster_asm.c:asmActiveTrimCycle.
func (e *Engine) trimSome() {
	if e.steady < e.moves.trims {
		return
	}
	slots, delay := e.moves.TrimNext()
	if slots == nil {
		e.performMoves()
		return
	}
	left, gone := trimKeys, 0
	if delay > 0 {
		left = slowTrimKeys
	}
	used := e.DB.Populated()
	both := used.Intersect(slots)
	for s := range both.All() {
		for _, k := range e.DB.SomeKeys(s, left-gone) {
			e.signalWatchers([]byte(k))
			e.DB.Delete([]byte(k))
			gone++
		}
		if gone == left {
			break
		}
	}
	e.moves.trims = e.steady + max(trimPeriod, int64(gone)*delay/1000)
	e.moves.Trimmed(gone, e.keysIn(slots) == 0)
	e.performMoves()
}

// trimSlots mirrors cluster_asm.c:trimslotsCommand.
func trimSlots(e *Engine, c *Client) {
	if !table.IsOption(c.argv[1], "ranges") {
		c.err("ERR missing ranges argument")
		return
	}
	n, ok := c.intArg(c.argv[2])
	if !ok {
		return
	}
	if n < 1 || n > slot.Count || int64(len(c.argv)) != 3+2*n {
		c.err("ERR invalid number of ranges")
		return
	}
	slots, refusal := slotRanges(c.argv[3:])
	if refusal != "" {
		c.err("ERR " + refusal)
		return
	}
	if !e.Cluster.Replica() && !c.obeyed() {
		for s := range slots.All() {
			if e.accessible(s) {
				c.err("ERR the slot " + itoa(int(s)) + " is served by this node")
				return
			}
		}
	}
	e.moves.Trim(&slots)
	e.performMoves()
	e.repeatTrim(&slots)
	c.ok()
}

// debugReplPause is DEBUG REPL-PAUSE: the process stops when it gets to the named point, until SIGCONT. Where it is shared with others, an
// import stops there until the pause is cleared. At the other points nothing stops.
func (e *Engine) debugReplPause(c *Client) {
	switch at := table.Option(c.argv[2]); at {
	case "clear", "on-streaming-repl-buf":
		e.moves.HoldStream(at != "clear")
	case "after-fork", "before-rdb-channel":
	default:
		subcommandSyntax(c)
		return
	}
	c.ok()
}

// debugMoves are the subcommands of DEBUG that break and slow migrations.
func (e *Engine) debugMoves(c *Client, sub string) {
	if sub == "asm-failpoint" {
		if !e.moves.SetFailPoint(string(c.argv[2]), string(c.argv[3])) {
			c.err("ERR Failed to set ASM fail point")
			return
		}
	} else {
		delay := int64(0)
		if len(c.argv) > 3 {
			delay = int64(atof(c.argv[3]))
		}
		stale, ok := e.moves.SetTrimMethod(string(c.argv[2]), delay)
		if !ok {
			c.err("ERR Failed to set ASM trim method")
			return
		}
		if stale {
			owned := e.Cluster.Owned()
			all := slot.Full()
			others := all.Minus(&owned)
			e.clearSlots(&others)
		}
	}
	e.performMoves()
	c.ok()
}
