package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// flush mirrors db.c:flushallCommand. With one database, it also serves FLUSHDB.
func flush(e *Engine, c *client.Conn) {
	if len(c.Argv) > 2 || len(c.Argv) == 2 && !table.IsOption(c.Argv[1], "async") && !table.IsOption(c.Argv[1], "sync") {
		c.SyntaxError()
		return
	}
	e.cancelMigration(string(c.Argv[0]))
	e.migration.CancelTrims()
	e.beforeFlush()
	e.propagation.Changed = true // propagated even if there were no keys
	e.DB.Flush()
	e.stats.Slots.Reset()
	if c.Cmd.Name == "flushall" && e.persistence.saves.running {
		e.host.StopSaving()
		e.persistence.cancelSave()
	}
	if c.Cmd.Name == "flushall" && !c.MustObey() && len(e.settings.Save) > 0 {
		_ = e.persistence.saveNow() // so that the old keys do not come back (db.c:flushAllDataAndResetRDB); a failure is logged
	}
	async := len(c.Argv) == 2 && table.IsOption(c.Argv[1], "async") || len(c.Argv) == 1 && e.settings.LazyFreeLazyUserFlush
	if !async && !c.Has(client.DenyBlocking) { // Redis blocks the client while a thread frees memory, so pushes come first
		e.clients.PushBeforeReply(c)
	}
	c.OK()
}

// dbSize counts the keys, except those in inaccessible slots on a replica or during an import or trim. Mirrors db.c:dbSize.
func dbSize(e *Engine, c *client.Conn) {
	total := e.DB.Len()
	if e.Cluster.Replica() || e.migration.Importing() || e.migration.AnyTrim() {
		used := e.DB.Populated()
		for s := used.Next(0); s >= 0; s = used.Next(s + 1) {
			if !e.accessible(uint16(s)) {
				total -= e.DB.CountInSlot(uint16(s))
			}
		}
	}
	c.Int(int64(total))
}

// expireBudget is how long one tick may spend on deleting keys, in microseconds: a quarter of its period, as in Redis.
const expireBudget = 25_000

// inaccessible returns the slots that have keys which no command can reach, or nil if there are none: those being imported, whose source
// decides when keys expire, and those that the node does not own.
func (e *Engine) inaccessible() (slots *slot.Set) {
	if e.migration.Importing() {
		slots = new(e.migration.Tasks()[0].Slots)
	}
	used, owned := e.DB.Populated(), e.Cluster.Owned()
	foreign := used.Minus(&owned)
	for s := range foreign.All() {
		if !e.accessible(s) {
			if slots == nil {
				slots = new(slot.Set)
			}
			slots.Add(s)
		}
	}
	return slots
}

// expireDue deletes expired keys and hash fields, except in inaccessible slots. Mirrors expire.c:activeExpireCycle.
func (e *Engine) expireDue() {
	const batch = 1000
	skipped := e.inaccessible()
	for began := e.env.Gauges.Micros(); ; {
		var keys int
		if skipped != nil {
			keys = e.DB.ExpireDueExcept(skipped, e.clock.Now.Ms(), batch)
		} else {
			keys = e.DB.ExpireDue(e.clock.Now.Ms(), batch)
		}
		fields := e.keys.ExpireDueFields(batch, skipped)
		e.stats.ExpiredActive += int64(keys)
		e.stats.ExpiredFieldsActive += int64(fields)
		done := max(keys, fields, e.expireLocalWrites(batch)) < batch
		if took := e.env.Gauges.Micros() - began; done || took >= expireBudget {
			e.stats.ExpireMicros += took
			e.stats.ExpireTimeCapped += int64(cstr.BoolInt(!done))
			return
		}
	}
}

// keyModified notifies the clients that watch or cache a key. Mirrors db.c:keyModified.
func (e *Engine) keyModified(key []byte) {
	e.DB.Resized(key)
	e.keyChanged(key)
	if e.tracking.Used() {
		by := e.clients.Current
		if e.lua.running != nil {
			by = nil
		}
		e.tracking.Invalidate(key, by)
	}
}

// keyChanged fails the transactions that watch a key. Mirrors multi.c:touchWatchedKey; the order of the clients does not matter.
func (e *Engine) keyChanged(key []byte) {
	if e.DB.Limits.Changes {
		e.DB.Changed(string(key))
	}
	e.blocking.signalDeleted(key)
	e.watchers.touch(key)
}

// beforeFlush notifies blocked, watching and tracking clients before the keyspace is emptied. WATCH fails only for keys that exist. Mirrors
// multi.c:touchAllWatchedKeysInDb.
func (e *Engine) beforeFlush() {
	e.blocking.signalFlush()
	e.watchers.touchAll()
	e.tracking.InvalidateAll()
	e.propagation.AddChanges(e.DB.Len())
}

// keyExpired notifies clients of an expired key and propagates its deletion ahead of the running command. Mirrors
// db.c:deleteExpiredKeyAndPropagate.
func (e *Engine) keyExpired(key []byte) {
	e.stats.Expired++
	e.keys.Notify(event.Expired, "expired", key)
	e.keyChanged(key)
	e.tracking.Invalidate(key, nil)
	e.propagation.AlsoDelete(e.settings.LazyFreeLazyExpire, key)
	e.propagation.CommitIfIdle()
}

func waitsForGone(c *client.Conn) bool { return c.Wait.OrDeleted }

// signalReady wakes the clients that wait for a stream.
func (bl *blocking) signalReady(key []byte) {
	if bl.byKey[string(key)] != nil {
		bl.readyKeys = append(bl.readyKeys, string(key))
	}
}

// signalDeleted wakes the clients blocked in XREADGROUP on a deleted stream, so that they get an error. Mirrors
// db.c:signalDeletedKeyAsReady.
func (bl *blocking) signalDeleted(key []byte) {
	if len(bl.byKey) > 0 && !holds(bl.DB.Held(string(key)), store.Stream) && slices.ContainsFunc(bl.byKey[string(key)], waitsForGone) {
		bl.readyKeys = append(bl.readyKeys, string(key))
	}
}

// signalFlush wakes the clients that unblock when their key is deleted, before a flush.
func (bl *blocking) signalFlush() {
	for k, clients := range bl.byKey {
		if slices.ContainsFunc(clients, waitsForGone) {
			bl.readyKeys = append(bl.readyKeys, k)
		}
	}
}
