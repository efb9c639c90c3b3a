package asm

import (
	"fmt"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// migrateSide is what the source knows of a task.
type migrateSide struct {
	main, snapshot Client // 0: gone, or not there yet
	closed         Client // the snapshot channel once it is gone, which may be before SnapshotSent
	dest           State  // how far the destination says it is
	applied        int64  // bytes of the stream that it says have run
	sent           int64  // bytes of the stream, ever
	crossSlot      bool   // a command of several slots was to be sent
	heard          int64  // when the destination said or took something, ms
	taken          int64  // bytes that the network had taken then
	began          int64  // when the snapshot did, ms
	level          int64  // when the destination had worked its buffer off, ms; 0: not yet
}

// Sync is CLUSTER SYNCSLOTS SYNC: a destination wants slots. It returns why it does not get them, or "". Mirrors the part of
// clusterSyncSlotsCommand that does so.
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
	t.migrating.main, t.migrating.heard = c, now
	t.State = WaitSnapshotChannel
	m.logf(false, "%s created: src=%s, dest=%s, slots=%s", t.title(), t.Source, t.Dest, t.SlotText())
	m.logf(false, "%s started for slots: %s (keys at start: %d)", t.title(), t.SlotText(), m.node.Keys(slots))
	m.tell(t)
	return ""
}

const notReady = "-NOTREADY Cluster is not ready to migrate slots"

// OpenSnapshot is CLUSTER SYNCSLOTS RDBCHANNEL: the second connection of a destination. It returns why it is of no use, or "", and then
// the snapshot begins.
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
	t.State, t.snapshot = SendSnapshotAndStream, ChannelTransfer
	t.migrating.dest, t.migrating.began = AccumulateBuffer, now
	if m.failing(migrateSnapshot, t.State) {
		m.do(Drop{c})
		m.SnapshotSent(now, c, false)
		return ""
	}
	m.do(SendSlots{c, t.Slots})
	return ""
}

// SnapshotSent says that the keys were sent, or that they could not be. Mirrors asmSlotSnapshotSucceed and asmSlotSnapshotFailed.
func (m *Manager) SnapshotSent(now int64, c Client, whole bool) {
	m.now = now
	t := m.task
	if t == nil || t.Import || t.migrating.snapshot != c && t.migrating.closed != c || t.State != SendSnapshotAndStream {
		return
	}
	if !whole {
		m.failTask(t, "RDB channel - Failed to send slots snapshot")
		return
	}
	t.migrating.heard = now
	t.State, t.snapshot = SendStream, Completed
}

// Gone says that the connection of a client is. Mirrors asmCallbackOnFreeClient.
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
	m.tell(t)
}

// Feeds reports whether [Manager.Feed] wants to know of writes.
func (m *Manager) Feeds() bool {
	t := m.task
	if t == nil || t.Import || t.migrating.crossSlot {
		return false
	}
	return t.State == SendSnapshotAndStream || t.State == SendStream || t.State == HandoffPrep
}

// CrossSlot stands for the slot of a command whose keys are of several slots.
const CrossSlot = -1

// Feed takes a write as it is replicated, with its slot. A command of several slots would tear the stream apart: it ends the task, but
// only before the node sleeps, since this may be in the middle of something. Mirrors asmFeedMigrationClient.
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

// Ack is CLUSTER SYNCSLOTS ACK: the destination says how far it is. When it is nearly level, writes are paused. Mirrors the part of
// clusterSyncSlotsCommand that takes it.
func (m *Manager) Ack(now int64, c Client, state string, applied int64) {
	m.now = now
	at, known := parseState(state)
	t := m.task
	if !known || at != StreamingBuffer && at != WaitStreamEOF || t == nil || t.Import || t.migrating.main != c {
		return
	}
	s := &t.migrating
	s.dest, s.heard = at, now
	if applied < s.applied {
		m.logf(true, "CLUSTER SYNCSLOTS ACK received, dest state: %s, but offset %d is less than the current dest offset %d", at, applied, s.applied)
		return
	}
	s.applied = applied
	if at == WaitStreamEOF && s.level == 0 {
		s.level = now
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
		m.failTask(t, "Server paused timeout")
		return
	}
	if t.State == Handoff {
		m.endStream(t)
	}
}

// endStream says that there will be no more writes, once all were sent. Mirrors asmSendStreamEofIfDrained.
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
	s, set := &t.migrating, m.node.Settings()
	if t.State != SendStream {
		return
	}
	if taken, _ := m.node.Written(s.main); taken != s.taken {
		s.taken, s.heard = taken, m.now
	}
	if silent(m.now, s.heard, set.Timeout) {
		m.failTask(t, "Main channel - Connection timeout")
		return
	}
	if s.dest == WaitStreamEOF && s.level != 0 && m.now-s.level > max(set.DrainTimeout, (s.level-s.began)*2) {
		m.failTask(t, "Sync buffer drain timeout")
	}
}
