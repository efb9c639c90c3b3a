package command

import (
	"errors"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// migration is the engine's side of atomic slot migration. The protocol is in the embedded manager.
type migration struct {
	*asm.Manager
	// keptForTrim are slots that a migration task moved away. Their keys are trimmed, not dropped.
	keptForTrim slot.Set
	// inbox holds the source's stream for each channel. An entry is nil until bytes arrive.
	inbox [2]*replication.Stream
	// nextTrim is when active trimming deletes the next batch.
	nextTrim clock.Mono
	// paused is set while writes are paused for the handoff. resume is set from the end of the pause until postponed commands have run.
	paused, resume bool
	// pendingTask is the task state that the replicas get if a manual failover's pause ends without a failover.
	pendingTask []byte
}

var errNoSlotHost = errors.New("Operation not supported") //nolint:staticcheck // as the C library words it

// migrationView is the engine as the migration manager sees it.
type migrationView struct{ e *Engine }

func (n migrationView) ID() bus.ID                       { return n.e.Cluster.ID() }
func (n migrationView) Replica() bool                    { return n.e.Cluster.Replica() }
func (n migrationView) Owner(s uint16) bus.ID            { return n.e.Cluster.Owner(s) }
func (n migrationView) Resharding() bool                 { return n.e.Cluster.Resharding() }
func (n migrationView) Master(id bus.ID) bool            { return n.e.Cluster.KnowsMaster(id) }
func (n migrationView) Knows(id bus.ID) bool             { return n.e.Cluster.Knows(id) }
func (n migrationView) Addr(id bus.ID) (string, int)     { return n.e.Cluster.ClientAddr(id) }
func (n migrationView) Paused() bool                     { return n.e.paused(true) }
func (n migrationView) DiskFails() bool                  { return n.e.persistence.diskRefuses() != "" }
func (n migrationView) Tracked() bool                    { return n.e.tracking.Trackers > 0 }
func (n migrationView) Keys(slots *slot.Set) (count int) { return n.e.keysIn(slots) }

func (n migrationView) Written(id asm.Client) (taken, waiting int64) {
	c := n.e.clients.ByID(int64(id))
	if c == nil || n.e.host.slots == nil {
		return 0, 0
	}
	taken, waiting = n.e.host.slots.Written((*Client)(c))
	return taken, waiting + int64(len(c.Out))
}

func (n migrationView) Settings() asm.Settings {
	return asm.Settings{
		MaxLag:       n.e.settings.MigrationHandoffMaxLagBytes,
		PauseTimeout: n.e.settings.MigrationWritePauseTimeout,
		DrainTimeout: n.e.settings.MigrationSyncBufferDrainTimeout,
		MaxArchived:  int(n.e.settings.MigrationMaxArchivedTasks),
		Timeout:      n.e.settings.ReplTimeout * 1000,
		LoadDelay:    n.e.settings.KeyLoadDelay,
		BufferLimit:  n.e.settings.SyncBufferLimit,
	}
}

func (e *Engine) keysIn(slots *slot.Set) (count int) {
	used := e.DB.Populated()
	for s := range used.All() {
		if slots.Has(s) {
			count += e.DB.CountInSlot(s)
		}
	}
	return count
}

// performMigration performs the migration manager's effects until none are left.
func (e *Engine) performMigration() {
	for list := e.migration.Effects(); len(list) > 0; list = e.migration.Effects() {
		for _, effect := range list {
			e.performMigrationEffect(effect)
		}
	}
}

func (e *Engine) performMigrationEffect(effect asm.Effect) {
	m := &e.migration
	switch f := effect.(type) {
	case asm.Log:
		level := cluster.LevelNotice
		if f.Warning {
			level = cluster.LevelWarning
		}
		e.host.Log(level, f.Text)
	case asm.PropagateTask:
		m.pendingTask = resp.AppendCommandStrings(nil, "CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", f.Task)
		e.sendPendingTask()
	case asm.Trim:
		e.clearSlots(&f.Slots)
	case asm.PropagateTrim:
		e.propagateTrim(&f.Slots)
	case asm.Dial:
		m.inbox[f.Channel] = nil
		if e.host.slots == nil {
			m.Lost(e.clock.Mono.Ms(), f.Channel, errNoSlotHost.Error())
		} else {
			e.host.slots.DialSource(f.Channel, f.Host, f.Port)
		}
	case asm.Send:
		e.host.slots.SendSource(f.Channel, resp.AppendCommandStrings(nil, f.Words...))
	case asm.Hangup:
		m.inbox[f.Channel] = nil
		if e.host.slots != nil {
			e.host.slots.HangUpSource(f.Channel)
		}
	case asm.Stop:
		if s := e.host.stopper; s != nil && s.StopProcess() {
			m.Step()
		}
	case asm.Apply:
		e.applySource(f.Channel, f.Bytes)
	case asm.Claim:
		e.claimSlots(f.Slots)
	case asm.Write:
		if c := e.clients.ByID(int64(f.Client)); c != nil {
			c.Out = append(propagate.Grow(c.Out, f.Bytes), f.Bytes...)
			e.clients.Touch(c)
		}
	case asm.EndStream:
		if c := e.clients.ByID(int64(f.Client)); c != nil {
			c.Out = resp.AppendCommandStrings(c.Out, "CLUSTER", "SYNCSLOTS", "STREAM-EOF")
			e.clients.Touch(c)
		}
	case asm.Drop:
		if c := e.clients.ByID(int64(f.Client)); c != nil {
			e.clients.Close(c)
		}
	case asm.SendSlots:
		e.sendSlots(f)
	case asm.PauseWrites:
		m.paused = true
		e.keepExpired()
	case asm.ResumeWrites:
		m.resume = m.resume || m.paused
		m.paused = false
		e.keepExpired()
	}
}

// sendPendingTask sends the replicas the last state of a migration. It waits during a manual failover, because the replica expects the
// stream to end at the announced offset.
func (e *Engine) sendPendingTask() {
	if e.migration.pendingTask != nil && e.clock.Mono >= e.pause.failover && !e.Cluster.Replica() {
		e.downstream.Send(e.migration.pendingTask)
		e.migration.pendingTask = nil
	}
}

// claimSlots takes ownership of the imported slots.
func (e *Engine) claimSlots(slots slot.Set) {
	if r := e.host.recorder; r != nil {
		r.WriteJournal()
	}
	e.request(cluster.TakeSlots{Slots: slots})
	for s := range slots.All() {
		e.stats.Slots.Forget(int(s))
	}
	e.migration.Claimed(e.clock.Mono.Ms())
}

// MigrationCron runs the periodic work of slot migration, such as timeouts and trimming. The driver calls it every 100 ms.
func (e *Engine) MigrationCron() {
	e.migration.SetSaving(e.saving())
	e.migration.Tick(e.clock.Mono.Ms())
	e.performMigration()
	e.sendPendingTask()
	e.trimSome()
}

func (e *Engine) cancelMigration(reason string) {
	e.migration.CancelAll(e.clock.Mono.Ms(), reason)
	e.performMigration()
}

// slotsLost notifies the migration manager of lost slots, and records them if it will trim their keys.
func (e *Engine) slotsLost(lost slot.Set) {
	if e.migration.SlotsLost(e.clock.Mono.Ms(), &lost) {
		e.migration.keptForTrim = lost
	}
	e.performMigration()
}
