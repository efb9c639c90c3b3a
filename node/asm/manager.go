package asm

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Node is a [Manager]'s view of the surrounding node. Its methods have no side effects.
type Node interface {
	ID() bus.ID
	// Replica reports whether this node is a replica.
	Replica() bool
	// Owner returns the owner of a slot, or the zero ID.
	Owner(s uint16) bus.ID
	// Resharding reports whether any slot is marked as migrating or importing by a key-by-key migration.
	Resharding() bool
	// Master reports whether a node is a known master.
	Master(id bus.ID) bool
	// Knows reports whether a node is known.
	Knows(id bus.ID) bool
	// Addr returns the client address of a known node.
	Addr(id bus.ID) (host string, port int)
	// Keys returns the number of keys in the slots.
	Keys(s *slot.Set) int
	// Tracked reports whether any client has key tracking on.
	Tracked() bool
	// Paused reports whether writes are paused, for any reason.
	Paused() bool
	// DiskFails reports whether writes are refused because they cannot be saved.
	DiskFails() bool
	// Written returns how many bytes written to a client have been sent, and how many are still queued.
	Written(c Client) (taken, waiting int64)
	Settings() Settings
}

// Settings are the directives that migrations follow.
type Settings struct {
	MaxLag       int64 // cluster-slot-migration-handoff-max-lag-bytes
	PauseTimeout int64 // cluster-slot-migration-write-pause-timeout, ms
	DrainTimeout int64 // cluster-slot-migration-sync-buffer-drain-timeout, ms
	MaxArchived  int   // cluster-slot-migration-max-archived-tasks
	Timeout      int64 // repl-timeout, ms
	BufferLimit  int64 // the most stream bytes that the destination buffers; zero means no limit
	LoadDelay    int64 // key-load-delay, microseconds for every 16 KiB of the buffer
}

// Random is the random source for task ids.
type Random interface{ Uint64() uint64 }

// Manager holds a node's migrations: at most one current task, and the finished ones.
type Manager struct {
	node    Node
	rand    Random
	now     int64 // ms
	ticks   uint64
	effects []Effect

	task     *Task   // the current task: running, or failed and awaiting a retry by either end; may be nil
	archived []*Task // newest first
	master   *Task   // the task of this replica's master; nil if none is known
	saving   bool    // see SetSaving
	blocked  bool    // the reason why the task cannot start has been logged

	trim trimmer
	fail struct {
		channel failChannel
		state   State
	}
	held bool  // see HoldStream
	step bool  // one slice may be applied despite held
	peak int64 // the largest size that the stream buffer has had, in bytes
}

// New returns a manager without tasks.
func New(n Node, r Random) *Manager { return &Manager{node: n, rand: r} }

// Effects returns the pending effects and clears them.
func (m *Manager) Effects() []Effect {
	e := m.effects
	m.effects = nil
	return e
}

func (m *Manager) do(e Effect) { m.effects = append(m.effects, e) }

func (m *Manager) logf(warning bool, format string, args ...any) {
	m.do(Log{warning, fmt.Sprintf(format, args...)})
}

// Tasks returns the current task and then the archived ones, newest first. They must not be modified.
func (m *Manager) Tasks() []*Task {
	if m.task == nil {
		return m.archived
	}
	return slices.Concat([]*Task{m.task}, m.archived)
}

// Find returns the task with the given id, or nil.
func (m *Manager) Find(id string) *Task {
	for _, t := range m.Tasks() {
		if t.ID == id {
			return t
		}
	}
	return nil
}

// Active returns the number of active tasks. A failed import counts, because it will be retried.
func (m *Manager) Active() int {
	if m.task != nil && (m.task.Import || m.task.State != Failed) {
		return 1
	}
	return 0
}

// Accepts reports whether this node is ready to execute commands from the source of an import.
func (m *Manager) Accepts() bool { return m.Importing() && m.task.State >= AccumulateBuffer }

// Importing reports whether this node imports slots.
func (m *Manager) Importing() bool { return m.task != nil && m.task.Import }

// Holds reports whether a slot belongs to the current task.
func (m *Manager) Holds(s uint16) bool { return m.task != nil && m.task.Slots.Has(s) }

// Kept returns the current and the peak size of the destination's stream buffer, in bytes.
func (m *Manager) Kept() (now, peak int64) {
	if m.task != nil {
		now = m.task.importing.size
	}
	return now, m.peak
}

// HoldStream makes a destination stop before it applies its stream buffer, and read no more of the stream. false releases it.
func (m *Manager) HoldStream(hold bool) { m.held = hold }

// Step lets a held destination apply one slice.
func (m *Manager) Step() { m.step = true }

// newID returns a random task id.
func (m *Manager) newID() string {
	b := make([]byte, bus.IDLen)
	for i := range b {
		b[i] = "0123456789abcdef"[m.rand.Uint64()%16]
	}
	return string(b)
}

func (m *Manager) newTask(id string, slots *slot.Set) *Task {
	t := &Task{ID: id, Slots: *slots, Created: m.now, Started: -1, Ended: -1}
	m.task = t
	return t
}

// refuse returns the owner of the slots, or the reason why they cannot be migrated. current is the task being checked, if it exists
// already. Mirrors validateImportSlotRanges.
func (m *Manager) refuse(slots *slot.Set, current *Task) (source bus.ID, reason string) {
	if m.node.Replica() {
		return source, "slot migration not allowed on replica."
	}
	if m.node.Resharding() {
		return source, "all slot states must be STABLE to start a slot migration task."
	}
	for lo, hi := range slots.Ranges() {
		if t := m.task; t != nil && t != current && t.Import {
			if r := rangeOf(lo, hi); r.Intersects(&t.Slots) {
				return source, fmt.Sprintf("overlapping import exists for slot range: %d-%d", lo, hi)
			}
		}
		for s := int(lo); s <= int(hi); s++ {
			switch owner := m.node.Owner(uint16(s)); {
			case owner.IsZero():
				return source, fmt.Sprintf("slot has no owner: %d", s)
			case source.IsZero():
				source = owner
			case source != owner:
				return source, "slots belong to different source nodes"
			}
		}
	}
	return source, ""
}

func rangeOf(lo, hi uint16) (s slot.Set) {
	s.AddRange(lo, hi)
	return s
}

// CancelAll cancels the current task, if any, and returns the number canceled.
func (m *Manager) CancelAll(now int64, reason string) int {
	m.now = now
	if m.task == nil {
		return 0
	}
	m.cancel(m.task, reason)
	return 1
}

// Cancel cancels the task with the given id, and reports whether it was the current one.
func (m *Manager) Cancel(now int64, id, reason string) bool {
	return m.task != nil && m.task.ID == id && m.CancelAll(now, reason) == 1
}

// CancelSlots cancels the task if it has any of these slots.
func (m *Manager) CancelSlots(now int64, slots *slot.Set, reason string) {
	if m.task != nil && m.task.Slots.Intersects(slots) {
		m.CancelAll(now, reason)
	}
}

// cancel mirrors asmTaskCancel.
func (m *Manager) cancel(t *Task, reason string) {
	if t.State == Canceled {
		return
	}
	m.failTask(t, "Cancelled due to %s", reason)
	t.State = Canceled
	m.finalize(t)
}

// failTask mirrors asmTaskSetFailed.
func (m *Manager) failTask(t *Task, format string, args ...any) {
	t.Error = fmt.Sprintf(format, args...) + fmt.Sprintf(" (state: %s, rdb_channel_state: %s)", t.State, t.snapshot)
	m.logf(true, "%s failed: slots=%s, err=%s", t.title(), t.SlotText(), t.Error)
	if t.State == Failed {
		return
	}
	if t.Import {
		m.importFailed(t)
	} else {
		m.migrateFailed(t)
	}
}

// finalize archives the current task. Mirrors asmTaskFinalize.
func (m *Manager) finalize(t *Task) {
	t.Ended = m.now
	m.archived = slices.Insert(m.archived, 0, t)
	m.task = nil
}

// notifyReplicas propagates a master's task state to its replicas. Mirrors asmNotifyStateChange.
func (m *Manager) notifyReplicas(t *Task) {
	if !m.node.Replica() {
		m.do(PropagateTask{t.serialize()})
	}
}

// SlotsLost is called when other nodes have taken slots from this master. It reports whether the current task takes care of their keys.
// Mirrors the migration part of clusterUpdateSlotsConfigWith.
func (m *Manager) SlotsLost(now int64, lost *slot.Set) (known bool) {
	m.now = now
	t := m.task
	switch {
	case t == nil || !t.Slots.Intersects(lost):
		return false
	case t.Slots != *lost:
		m.cancel(t, "slots configuration updated")
		return false
	case t.Import || t.State != StreamEOF:
		m.cancel(t, "slots configuration updated")
		m.logf(true, "ASM config update failed: ASM task is not in the correct state for config update: %s", t.State)
		// Redis keeps the keys after a late handoff too, and serves them again if the slots return (late-handoff-keeps-keys).
		return !t.migrating.pauseExpired
	default:
		m.completed(t)
		m.Schedule(&t.Slots)
	}
	return true
}

// completed mirrors asmNotifyConfigUpdated.
func (m *Manager) completed(t *Task) {
	t.Error, t.State = "", Completed
	if t.Import {
		m.logf(false, "%s completed for slots: %s (imported %d keys)", t.title(), t.SlotText(), m.node.Keys(&t.Slots))
	} else {
		m.logf(false, "%s completed for slots: %s (migrated %d keys)", t.title(), t.SlotText(), m.node.Keys(&t.Slots))
		m.do(ResumeWrites{})
	}
	m.notifyReplicas(t)
	m.finalize(t)
}

// cronsPerSecond is how often Tick is called in a second.
const cronsPerSecond = 10

// Tick is the cron of migrations, due ten times a second. Mirrors asmCron.
func (m *Manager) Tick(now int64) {
	m.now = now
	m.ticks++
	t := m.task
	if t == nil {
		return // archived tasks are pruned only while a task is active
	}
	if t.Import {
		m.tickImport(t)
	} else {
		m.tickMigrate(t)
	}
	if most := m.node.Settings().MaxArchived; len(m.archived) > most {
		m.archived = slices.Clone(m.archived[:most])
	}
}

// BeforeSleep does the work that was deferred while commands ran. Call it whenever the event loop is about to wait. Mirrors asmBeforeSleep.
func (m *Manager) BeforeSleep(now int64) {
	m.now = now
	m.startTrims()
	t := m.task
	if t == nil {
		return
	}
	if !m.stillKnown(t) {
		m.cancel(t, "node deleted")
		return
	}
	if t.Import {
		m.wakeImport(t)
	} else {
		m.wakeMigrate(t)
	}
}

// stillKnown reports whether the nodes at both ends are still known. A destination need not have identified itself. Redis cancels the task
// when it deletes a node.
func (m *Manager) stillKnown(t *Task) bool {
	return m.node.Knows(t.Source) && (t.Dest.IsZero() || m.node.Knows(t.Dest))
}

// NextWake returns when BeforeSleep must be called even without an event, in ms, or 0 for no deadline.
func (m *Manager) NextWake() int64 {
	t := m.task
	switch {
	case t == nil:
		return 0
	case t.Import && t.State == StreamingBuffer && (m.step || !m.held):
		return max(t.importing.next, 1)
	case !t.Import && t.State == Handoff: // until the stream is written
		return m.now + 1
	case !t.Import && t.State == StreamEOF:
		return t.paused + m.node.Settings().PauseTimeout
	}
	return 0
}
