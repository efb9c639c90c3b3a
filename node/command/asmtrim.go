package command

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// clearSlots deletes the keys of slots that are no longer served. It emits no keyspace events, but invalidates WATCH and tracking. Mirrors
// cluster_asm.c:asmTriggerBackgroundTrim.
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

// Snapshot returns all keys except those in slots that await trimming; left counts the omitted keys. Mirrors what rdb.c:rdbSaveDb and
// aof.c:rewriteAppendOnlyFileRio leave out.
func (e *Engine) Snapshot() (s *store.Snapshot, left int) {
	if !e.migration.AnyTrim() {
		return e.DB.Snapshot(), 0
	}
	trimming, all := e.migration.TrimSlots(), slot.Full()
	stay := all.Minus(&trimming)
	s = e.DB.SnapshotOf(&stay)
	return s, e.DB.Len() - s.Keys
}

// awaitsTrim reports whether a key's slot is about to be trimmed. Mirrors cluster_asm.c:asmIsKeyInTrimJob.
func (e *Engine) awaitsTrim(key []byte) bool {
	trimming := e.migration.TrimSlots()
	return trimming.Has(slot.Of(key))
}

// propagateTrim makes the append-only file and the replicas delete the keys of slots too. Mirrors cluster_asm.c:propagateTrimSlots.
func (e *Engine) propagateTrim(slots *slot.Set) {
	var bounds [][]byte
	for lo, hi := range slots.Ranges() {
		bounds = append(bounds, cstr.FormatInt(int64(lo)), cstr.FormatInt(int64(hi)))
	}
	e.propagation.Also("TRIMSLOTS", append([][]byte{[]byte("RANGES"), cstr.FormatInt(int64(len(bounds) / 2))}, bounds...)...)
	e.propagation.NoSelect = true
	e.propagation.CommitIfIdle()
	e.propagation.NoSelect = false
}

// Active trimming deletes a batch of keys every trimPeriod ms (databasesCron; asmActiveTrimCycle checks the clock every 32 keys).
const (
	trimKeys     = 20_000
	slowTrimKeys = 32
	trimPeriod   = 100
)

// trimSome deletes the next batch of keys for active trimming. Mirrors cluster_asm.c:asmActiveTrimCycle.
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
