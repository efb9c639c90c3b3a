package command

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// clearSlots deletes the keys of slots that are not served any more. Nobody is told but those who watch one of them.
// Mirrors cluster_asm.c:asmTriggerBackgroundTrim.
func (e *Engine) clearSlots(slots *slot.Set) {
	for k := range e.watchers.byKey {
		if slots.Has(slot.Of([]byte(k))) && e.DB.Holds(k) {
			e.keyChanged([]byte(k))
		}
	}
	e.tracking.InvalidateAll()
	used := e.DB.Populated()
	both := used.Intersect(slots)
	for s := range both.All() {
		e.stats.LazyFreed += int64(e.DB.ClearSlot(s))
	}
}

// Snapshot is all keys but those that are about to go with their slots; left is how many these are.
// Mirrors what rdb.c:rdbSaveDb and aof.c:rewriteAppendOnlyFileRio leave out.
func (e *Engine) Snapshot() (s *store.Snapshot, left int) {
	if !e.migration.AnyTrim() {
		return e.DB.Snapshot(), 0
	}
	doomed, all := e.migration.Doomed(), slot.Full()
	stay := all.Minus(&doomed)
	s = e.DB.SnapshotOf(&stay)
	return s, e.DB.Len() - s.Keys
}

// awaitsTrim reports whether a key is about to go with its slot. Mirrors cluster_asm.c:asmIsKeyInTrimJob.
func (e *Engine) awaitsTrim(key []byte) bool {
	doomed := e.migration.Doomed()
	return doomed.Has(slot.Of(key))
}

// propagateTrim makes the append-only file and the replicas delete the keys of slots too. Mirrors cluster_asm.c:propagateTrimSlots.
func (e *Engine) propagateTrim(slots *slot.Set) {
	var bounds [][]byte
	for lo, hi := range slots.Ranges() {
		bounds = append(bounds, cstr.FormatInt(int64(lo)), cstr.FormatInt(int64(hi)))
	}
	e.propagation.Also("TRIMSLOTS", append([][]byte{[]byte("RANGES"), cstr.FormatInt(int64(len(bounds) / 2))}, bounds...)...)
	e.propagation.CommitIfIdle()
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
	if e.clock.Mono < e.migration.nextTrim {
		return
	}
	slots, delay := e.migration.TrimNext()
	if slots == nil {
		e.performMigration()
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
			e.keyModified([]byte(k))
			e.DB.Delete([]byte(k))
			gone++
		}
		if gone == left {
			break
		}
	}
	e.migration.nextTrim = e.clock.Mono.Add(max(trimPeriod, int64(gone)*delay/1000))
	e.migration.Trimmed(gone, e.keysIn(slots) == 0)
	e.performMigration()
}

// trimSlots mirrors cluster_asm.c:trimslotsCommand.
func trimSlots(e *Engine, c *client.Conn) {
	if !table.IsOption(c.Argv[1], "ranges") {
		c.Err("ERR missing ranges argument")
		return
	}
	n, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if n < 1 || n > slot.Count || int64(len(c.Argv)) != 3+2*n {
		c.Err("ERR invalid number of ranges")
		return
	}
	slots, refusal := slotRanges(c.Argv[3:])
	if refusal != "" {
		c.Err("ERR " + refusal)
		return
	}
	if !e.Cluster.Replica() && !c.MustObey() {
		for s := range slots.All() {
			if e.accessible(s) {
				c.Err("ERR the slot " + strconv.Itoa(int(s)) + " is served by this node")
				return
			}
		}
	}
	e.migration.Trim(&slots)
	e.performMigration()
	e.propagateTrim(&slots)
	c.OK()
}
