package asm

import (
	"fmt"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// migrateSide is the source's state of a task.
type migrateSide struct {
	main, snapshot Client // zero while not connected
	closed         Client // the snapshot channel once it is gone, which may be before SnapshotSent
	dest           State  // the state that the destination last reported
	applied        int64  // the stream bytes that it reports as executed
	sent           int64  // the total stream bytes sent
	crossSlot      bool   // a cross-slot command had to be propagated
	lastIO         int64  // when the destination last sent or accepted data, in ms
	taken          int64  // the bytes that had been sent by then
	began          int64  // when the snapshot began, in ms
	drainedAt      int64  // when the destination had drained its buffer, in ms; zero until then
	// pauseExpired is set if the task has failed because the destination did not claim the slots in time.
	pauseExpired bool
}

// Sync handles CLUSTER SYNCSLOTS SYNC, a destination's request for slots. It returns the reason for a refusal, or "". Mirrors that part of
// clusterSyncSlotsCommand.
func (m *Manager) Sync(now int64, c Client, dest bus.ID, id string, slots *slot.Set) (reason string) {
	m.now = now
	source, reason := m.refuse(slots, nil)
	if reason != "" {
		return reason
	}
	if source != m.node.ID() {
		return "This node is not the owner of the slots"
	}
	if !dest.IsZero() && !m.node.Master(dest) {
		return fmt.Sprintf("Destination node %s is not a master", dest)
	}
	if m.failing(migrateMain, None) {
		return notReady
	}
	t := m.task
	switch {
	case t == nil:
	case t.ID == id && !t.Import && t.State == Failed && t.Slots == *slots && t.Dest == dest:
		t.reset()
		t.Retries++
	case t.State == Failed:
		m.cancel(t, "new migration requested")
		t = nil
	default:
		return "Another ASM task is already in progress"
	}
	if t == nil {
		t = m.newTask(id, slots)
		t.Started = now
	}
	t.Source, t.Dest = source, dest
	t.migrating.main, t.migrating.lastIO = c, now
	t.State = WaitSnapshotChannel
	m.logf(false, "%s created: src=%s, dest=%s, slots=%s", t.title(), t.Source, t.Dest, t.SlotText())
	m.logf(false, "%s started for slots: %s (keys at start: %d)", t.title(), t.SlotText(), m.node.Keys(slots))
	m.notifyReplicas(t)
	return ""
}

const notReady = "-NOTREADY Cluster is not ready to migrate slots"

// OpenSnapshot handles CLUSTER SYNCSLOTS RDBCHANNEL, a destination's second connection. It returns the reason for a refusal, or "".
// The snapshot starts as soon as it can.
func (m *Manager) OpenSnapshot(now int64, c Client, id string) (reason string) {
	m.now = now
	t := m.task
	switch {
	case len(id) != bus.IDLen:
		return "Invalid task id"
	case t == nil:
		return "No slot migration task in progress"
	case t.Import || t.State != WaitSnapshotChannel || t.ID != id:
		return "Another migration task is already in progress"
	}
	if m.failing(migrateMain, t.State) {
		m.do(Drop{t.migrating.main})
		m.gone(t)
		return "Main channel connection is not established"
	}
	t.State, t.snapshot, t.migrating.snapshot = WaitSnapshotStart, WaitSnapshotStart, c
	if m.failing(migrateSnapshot, t.State) {
		m.do(Drop{c})
		return ""
	}
	m.startSnapshot(t)
	return ""
}

// SetSaving says whether the node is writing another snapshot, which that of a migration waits for. Redis has one child process at a time
// (replication.c:replicationStartPendingFork).
func (m *Manager) SetSaving(saving bool) { m.saving = saving }

// startSnapshot sends the keys, if the task waits for that.
func (m *Manager) startSnapshot(t *Task) {
	c := t.migrating.snapshot
	if m.saving || t.State != WaitSnapshotStart || c == 0 || m.failing(migrateSnapshot, t.State) {
		return
	}
	t.State, t.snapshot = SendSnapshotAndStream, ChannelTransfer
	t.migrating.dest, t.migrating.began = AccumulateBuffer, m.now
	if m.failing(migrateSnapshot, t.State) {
		m.do(Drop{c})
		m.SnapshotSent(m.now, c, false)
		return
	}
	m.do(SendSlots{c, t.Slots})
}

// SnapshotSent reports whether the keys were sent successfully. Mirrors asmSlotSnapshotSucceed and asmSlotSnapshotFailed.
func (m *Manager) SnapshotSent(now int64, c Client, succeeded bool) {
	m.now = now
	t := m.task
	if t == nil || t.Import || t.migrating.snapshot != c && t.migrating.closed != c || t.State != SendSnapshotAndStream {
		return
	}
	if !succeeded {
		m.failTask(t, "RDB channel - Failed to send slots snapshot")
		return
	}
	t.migrating.lastIO = now
	t.State, t.snapshot = SendStream, Completed
}

// Gone reports that a client has disconnected. Mirrors asmCallbackOnFreeClient.
func (m *Manager) Gone(now int64, c Client) {
	m.now = now
	t := m.task
	switch {
	case t == nil || t.Import || c == 0:
	case t.migrating.snapshot == c:
		t.migrating.snapshot, t.migrating.closed, t.snapshot = 0, c, Completed
	case t.migrating.main == c:
		m.gone(t)
	}
}

func (m *Manager) gone(t *Task) {
	t.migrating.main = 0
	m.failTask(t, "Main and RDB channel clients are disconnected.")
}

// migrateFailed ends the attempt: the destination may ask again. Mirrors asmMigrateSetFailed.
func (m *Manager) migrateFailed(t *Task) {
	for _, c := range []*Client{&t.migrating.snapshot, &t.migrating.main} {
		if *c != 0 {
			m.do(Drop{*c})
			*c = 0
		}
	}
	t.State = Failed
	m.logf(false, "%s failed for slots: %s", t.title(), t.SlotText())
	m.do(ResumeWrites{})
	m.notifyReplicas(t)
}

// Feeds reports whether writes must be passed to [Manager.Feed].
func (m *Manager) Feeds() bool {
	t := m.task
	if t == nil || t.Import || t.migrating.crossSlot {
		return false
	}
	return t.State == SendSnapshotAndStream || t.State == SendStream || t.State == HandoffPrep
}

// CrossSlot is the slot of a command whose keys span several slots.
const CrossSlot = -1

// Feed takes a propagated write and its slot. A cross-slot command cannot be migrated and cancels the task; that is deferred to
// BeforeSleep, because the caller may be in the middle of a command. Mirrors asmFeedMigrationClient.
func (m *Manager) Feed(of int, write []byte) {
	t := m.task
	switch {
	case !m.Feeds():
	case of == CrossSlot:
		t.migrating.crossSlot = true
	case t.Slots.Has(uint16(of)):
		if m.failing(migrateMain, t.State) {
			m.do(Drop{t.migrating.main})
			m.gone(t)
			return
		}
		t.migrating.sent += int64(len(write))
		m.do(Write{t.migrating.main, write})
	}
}

// Ack handles CLUSTER SYNCSLOTS ACK, the destination's progress report. When it has nearly caught up, writes are paused. Mirrors that part
// of clusterSyncSlotsCommand.
func (m *Manager) Ack(now int64, c Client, state string, applied int64) {
	m.now = now
	at, known := parseState(state)
	t := m.task
	if !known || at != StreamingBuffer && at != WaitStreamEOF || t == nil || t.Import || t.migrating.main != c {
		return
	}
	s := &t.migrating
	s.dest, s.lastIO = at, now
	if applied < s.applied {
		m.logf(true, "CLUSTER SYNCSLOTS ACK received, dest state: %s, but offset %d is less than the current dest offset %d",
			at, applied, s.applied)
		return
	}
	s.applied = applied
	if at == WaitStreamEOF && s.drainedAt == 0 {
		s.drainedAt = now
	}
	lag := m.node.Settings().MaxLag
	if t.State != SendSnapshotAndStream && t.State != SendStream || s.applied+lag < s.sent || m.failing(migrateMain, HandoffPrep) {
		return
	}
	m.logf(false, "The applied offset lag %d is less than the threshold %d, pausing writes for slot handoff", s.sent-s.applied, lag)
	m.logf(false, "%s preparing to handoff for slots: %s", t.title(), t.SlotText())
	m.do(PauseWrites{})
	t.State, t.paused = Handoff, now
}

// wakeMigrate mirrors the second half of asmBeforeSleep.
func (m *Manager) wakeMigrate(t *Task) {
	if t.migrating.crossSlot {
		m.cancel(t, "propagating cross slot command")
		return
	}
	if t.State != Handoff && t.State != StreamEOF {
		return
	}
	if m.now-t.paused >= m.node.Settings().PauseTimeout {
		t.migrating.pauseExpired = true
		m.failTask(t, "Server paused timeout")
		return
	}
	if t.State == Handoff {
		m.endStream(t)
	}
}

// endStream sends STREAM-EOF once all writes have been sent. Mirrors asmSendStreamEofIfDrained.
func (m *Manager) endStream(t *Task) {
	s := &t.migrating
	if _, waiting := m.node.Written(s.main); waiting > 0 {
		return
	}
	m.logf(false, "Slot migration command stream drained, sending STREAM-EOF to the destination")
	if m.failing(migrateMain, t.State) {
		m.do(Drop{s.main})
		m.gone(t)
		return
	}
	m.do(EndStream{s.main})
	s.main = 0 // the destination closes it
	if s.snapshot != 0 {
		m.do(Drop{s.snapshot})
		s.snapshot, t.snapshot = 0, Completed
	}
	t.State = StreamEOF
}

// tickMigrate mirrors the second half of asmCron.
func (m *Manager) tickMigrate(t *Task) {
	m.startSnapshot(t)
	s, set := &t.migrating, m.node.Settings()
	if t.State != SendStream {
		return
	}
	if taken, _ := m.node.Written(s.main); taken != s.taken {
		s.taken, s.lastIO = taken, m.now
	}
	if timedOut(m.now, s.lastIO, set.Timeout) {
		m.failTask(t, "Main channel - Connection timeout")
		return
	}
	if s.dest == WaitStreamEOF && s.drainedAt != 0 && m.now-s.drainedAt > max(set.DrainTimeout, (s.drainedAt-s.began)*2) {
		m.failTask(t, "Sync buffer drain timeout")
	}
}
