package asm

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

// importSide is the destination's state of a task.
type importSide struct {
	up      [2]bool   // by channel: connected or connecting
	line    [2][]byte // an incomplete reply line
	lastIO  [2]int64  // when data last arrived, in ms
	buffer  [][]byte  // the stream of writes, while the snapshot arrives
	size    int64     // the length of buffer, in bytes
	applied int64     // bytes of the stream executed
	acked   int64     // applied, as last acknowledged while the buffer drains
	next    int64     // when more of the buffer may be applied, in ms
	ended   bool      // STREAM-EOF arrived while the buffer was draining
	full    bool      // reaching the buffer limit has been logged
	// refusedBuffer is set if the buffer has had a SNAPSHOT-EOF, so that the connection is about to be closed.
	refusedBuffer bool
}

// Import starts importing slots. It returns the task's id, or the reason for the refusal. Mirrors asmCreateImportTask.
func (m *Manager) Import(now int64, slots *slot.Set) (id, reason string) {
	m.now = now
	source, reason := m.refuse(slots, nil)
	if reason != "" {
		return "", reason
	}
	if source == m.node.ID() {
		return "", "this node is already the owner of the slot range"
	}
	if m.task != nil {
		if m.task.State != Failed {
			return "", "another ASM task is already in progress"
		}
		m.cancel(m.task, "new import requested")
	}
	t := m.newTask(m.newID(), slots)
	t.Import, t.Source, t.Dest = true, source, m.node.ID()
	m.logf(false, "%s created: src=%s, dest=%s, slots=%s", t.title(), t.Source, t.Dest, t.SlotText())
	return t.ID, ""
}

// start starts or restarts a task, if that is possible now. Mirrors asmStartImportTask.
func (m *Manager) start(t *Task) {
	m.trimForeign(&t.Slots)
	why := ""
	switch {
	case m.Trimming(&t.Slots):
		why = "trim in progress for some of the slots"
	case m.node.Paused():
		why = "server paused"
	}
	if why != "" {
		if !m.blocked {
			m.logf(true, "Can not start import task %s for slots: %s due to %s", t.ID, t.SlotText(), why)
			m.blocked = true
		}
		return
	}
	m.blocked = false
	source, reason := m.refuse(&t.Slots, t)
	switch {
	case reason != "":
		m.cancel(t, reason)
		return
	case source == m.node.ID():
		m.cancel(t, "slots owned by myself now")
		return
	case source != t.Source:
		t.Source = source
		m.logf(false, "%s source node changed: slots=%s, new_source=%s", t.title(), t.SlotText(), source)
	}
	t.State, t.Started = Connecting, m.now
	m.logf(false, "%s started for slots: %s", t.title(), t.SlotText())
	m.notifyReplicas(t)
	m.dial(t, Main)
}

func (m *Manager) dial(t *Task, ch Channel) {
	host, port := m.node.Addr(t.Source)
	t.importing.up[ch], t.importing.lastIO[ch] = true, m.now
	m.do(Dial{ch, host, port})
}

func (m *Manager) hangup(t *Task, ch Channel) {
	if t.importing.up[ch] {
		t.importing.up[ch] = false
		m.do(Hangup{ch})
	}
}

// importFailed ends the attempt and trims the keys received so far. Mirrors asmImportSetFailed.
func (m *Manager) importFailed(t *Task) {
	m.hangup(t, Snapshot)
	m.hangup(t, Main)
	t.importing.buffer, t.importing.size = nil, 0
	t.State = Failed
	m.logf(false, "%s failed for slots: %s", t.title(), t.SlotText())
	m.notifyReplicas(t)
	if !m.node.Replica() {
		m.Schedule(&t.Slots)
	}
}

// Connected reports that a connection to the source is established. secret is the cluster's internal secret.
func (m *Manager) Connected(now int64, ch Channel, secret string) {
	m.now = now
	t := m.task
	if t == nil || !t.Import || !t.importing.up[ch] {
		return
	}
	t.importing.lastIO[ch] = now
	if m.breaks(ch, t) {
		return
	}
	m.send(ch, "AUTH", "internal connection", secret)
	if ch == Main {
		t.State = AuthReply
	} else {
		t.snapshot = AuthReply
	}
}

func (m *Manager) send(ch Channel, words ...string) { m.do(Send{ch, words}) }

// Received processes bytes from the source. They must stay unchanged until all effects have been performed. Mirrors asmSyncWithSource,
// asmRdbChannelSyncWithSource and asmSyncBufferReadFromConn.
func (m *Manager) Received(now int64, ch Channel, b []byte) {
	m.now = now
	for len(b) > 0 {
		t := m.task
		if t == nil || !t.Import || !t.importing.up[ch] {
			return
		}
		s := &t.importing
		s.lastIO[ch] = now
		switch {
		case ch == Snapshot && t.snapshot == ChannelTransfer, ch == Main && t.State == WaitStreamEOF:
			m.do(Apply{ch, b})
			return
		case ch == Main && t.State >= InitSnapshotChannel && t.State <= StreamingBuffer:
			if m.breaks(ch, t) {
				return
			}
			if t.State == StreamingBuffer && s.size == 0 && now >= s.next { // caught up; constant writes must not keep the buffer in use
				m.drain(t)
				continue
			}
			s.buffer = append(s.buffer, bytes.Clone(b))
			s.size += int64(len(b))
			m.peak = max(m.peak, s.size)
			return
		}
		if m.breaks(ch, t) {
			return
		}
		end := bytes.IndexByte(b, '\n')
		if end < 0 {
			if s.line[ch] = append(s.line[ch], b...); len(s.line[ch]) > maxReply {
				m.lost(t, ch, "Success")
			}
			return
		}
		line := strings.TrimSuffix(string(append(s.line[ch], b[:end]...)), "\r")
		s.line[ch], b = nil, b[end+1:]
		if ch == Main {
			m.mainReply(t, line)
		} else {
			m.snapshotReply(t, line)
		}
	}
}

// maxReply bounds a reply to the handshake, in bytes.
const maxReply = 1024

// CanRead reports whether more of the stream may be read. While the buffer is over its limit, data accumulates at the source.
func (m *Manager) CanRead() bool {
	t := m.task
	if t == nil || !t.Import || t.State != AccumulateBuffer {
		return !m.held || t == nil || t.State != StreamingBuffer
	}
	limit := m.node.Settings().BufferLimit
	if limit == 0 || t.importing.size <= limit {
		return true
	}
	if !t.importing.full {
		t.importing.full = true
		m.logf(false, "Slots sync buffer limit has been reached (%d bytes), stopped buffering slots sync stream. "+
			"Further accumulation may occur on source side.", limit)
	}
	return false
}

// mainReply processes a handshake reply on the main channel.
func (m *Manager) mainReply(t *Task, line string) {
	refused := func(what string) {
		m.failTask(t, "Main channel - Failed to sync with source node: Error reply to %s from the source: %s", what, line)
	}
	switch t.State {
	case AuthReply:
		if line != "+OK" {
			refused("AUTH")
			return
		}
		m.logf(false, "Source node replied to AUTH command, syncslots can continue...")
		m.send(Main, "CLUSTER", "SYNCSLOTS", "CONF", "NODE-ID", t.Dest.String())
		t.State = HandshakeReply
	case HandshakeReply:
		if line != "+OK" {
			refused("CLUSTER SYNCSLOTS CONF")
			return
		}
		m.logf(false, "Source node replied to SYNCSLOTS CONF command, syncslots can continue...")
		m.askForSlots(t)
	case SendSyncSlots: // an unsolicited line makes Redis retry at once, and then counts as the reply
		m.askForSlots(t)
		fallthrough
	case SyncSlotsReply:
		switch {
		case strings.HasPrefix(line, "+RDBCHANNELSYNCSLOTS"):
			m.logf(false, "Source node replied to SYNCSLOTS SYNC, syncslots can continue...")
			t.State, t.snapshot = InitSnapshotChannel, Connecting
			m.dial(t, Snapshot)
		case strings.HasPrefix(line, "-NOTREADY"):
			t.State = SendSyncSlots
			m.logf(false, "Source node replied to SYNCSLOTS SYNC with -NOTREADY, will retry later...")
		default:
			refused("CLUSTER SYNCSLOTS SYNC")
		}
	}
}

func (m *Manager) askForSlots(t *Task) {
	words := []string{"CLUSTER", "SYNCSLOTS", "SYNC", t.ID}
	for lo, hi := range t.Slots.Ranges() {
		words = append(words, strconv.Itoa(int(lo)), strconv.Itoa(int(hi)))
	}
	m.send(Main, words...)
	t.State = SyncSlotsReply
}

// snapshotReply processes a handshake reply on the snapshot channel.
func (m *Manager) snapshotReply(t *Task, line string) {
	switch t.snapshot {
	case AuthReply:
		if line != "+OK" {
			m.failTask(t, "RDB channel - Failed to sync with the source node: Error reply to AUTH from source: %s", line)
			return
		}
		m.logf(false, "Source node replied to AUTH command, syncslots rdb channel operation can continue...")
		m.send(Snapshot, "CLUSTER", "SYNCSLOTS", "RDBCHANNEL", t.ID)
		t.snapshot = ChannelReply
	case ChannelReply:
		switch {
		case line == "": // keepalive
		case strings.HasPrefix(line, "+SLOTSSNAPSHOT"):
			t.State, t.snapshot = AccumulateBuffer, ChannelTransfer
			m.logf(false, "Source node replied to SLOTSSNAPSHOT, syncing slots snapshot can continue...")
		default:
			m.failTask(t, "RDB channel - Failed to sync with the source node: "+
				"Error reply to CLUSTER SYNCSLOTS RDBCHANNEL from the source: %s", line)
		}
	}
}

// Lost reports that a connection to the source was closed or could not be made. why is the error text, or "Success" if the source closed
// it.
func (m *Manager) Lost(now int64, ch Channel, why string) {
	m.now = now
	if t := m.task; t != nil && t.Import && t.importing.up[ch] {
		m.lost(t, ch, why)
	}
}

func (m *Manager) lost(t *Task, ch Channel, why string) {
	m.hangup(t, ch)
	switch {
	case ch == Snapshot && t.snapshot == ChannelTransfer:
		m.failTask(t, "RDB channel - Connection is closed")
	case ch == Snapshot && t.snapshot == Connecting:
		m.failTask(t, "RDB channel - Failed to sync with the source node: %s", why)
	case ch == Snapshot:
		m.failTask(t, "RDB channel - Failed to sync with the source node: "+
			"Source node did not respond to command during RDBCHANNELSYNCSLOTS handshake")
	case t.State == AccumulateBuffer:
		m.failTask(t, "Main channel - Read error: %s", why)
	case t.importing.refusedBuffer: // asmSyncBufferStreamToDb fails the task before the connection is freed
		m.failTask(t, "Main channel - Failed to stream into the DB")
	case t.State == StreamingBuffer || t.State == WaitStreamEOF || t.State == ReadyToStream:
		m.failTask(t, "Main channel - Connection is closed")
	case t.State == Connecting:
		m.failTask(t, "Main channel - Failed to sync with source node: %s", why)
	default: // Redis reads the handshake without recording errno
		m.failTask(t, "Main channel - Failed to sync with source node: Success")
	}
}

// Rejected reports that a command of the source has failed here. The attempt fails, because its data is incomplete, and the source keeps the slots.
func (m *Manager) Rejected(now int64, why string) {
	m.now = now
	if t := m.task; t != nil && t.Import {
		m.failTask(t, "%s", why)
	}
}

// SnapshotEnded handles CLUSTER SYNCSLOTS SNAPSHOT-EOF from the source: all keys have arrived. It returns false if that is unexpected, and
// the connection must then be closed. Mirrors clusterSyncSlotsSnapshotEOF.
func (m *Manager) SnapshotEnded(now int64) bool {
	m.now = now
	t := m.task
	if t == nil || !t.Import || t.State != AccumulateBuffer || t.snapshot != ChannelTransfer {
		m.logf(true, "Unexpected CLUSTER SYNCSLOTS SNAPSHOT-EOF command")
		if t != nil && t.State == StreamingBuffer {
			t.importing.refusedBuffer = true
		}
		return false
	}
	if m.breaks(Snapshot, t) {
		return true
	}
	t.snapshot = Completed
	m.logf(false, "RDB channel snapshot transfer completed for the import task.")
	m.hangup(t, Snapshot)
	t.State = ReadyToStream
	return true
}

// StreamEnded handles CLUSTER SYNCSLOTS STREAM-EOF from the source: no more writes follow. It returns false if that is unexpected, and the
// connection must then be closed. Mirrors clusterSyncSlotsStreamEOF.
func (m *Manager) StreamEnded(now int64) bool {
	m.now = now
	t := m.task
	switch {
	case t == nil || !t.Import:
		m.logf(true, "Unexpected CLUSTER SYNCSLOTS STREAM-EOF command")
		return false
	case t.State == StreamingBuffer:
		t.importing.ended = true
		m.logf(false, "CLUSTER SYNCSLOTS STREAM-EOF received during streaming buffer")
	case t.State != WaitStreamEOF:
		m.logf(true, "Unexpected CLUSTER SYNCSLOTS STREAM-EOF state: %s", t.State)
		return false
	default:
		m.logf(false, "CLUSTER SYNCSLOTS STREAM-EOF received when waiting for STREAM-EOF")
		m.takeOver(t)
	}
	return true
}

// takeOver mirrors asmImportTakeover.
func (m *Manager) takeOver(t *Task) {
	m.hangup(t, Main)
	t.State = TakeOver
	m.logf(false, "%s is ready to takeover slots: %s", t.title(), t.SlotText())
	m.do(Claim{t.Slots})
}

// Claimed reports that this node now owns the slots that it claimed.
func (m *Manager) Claimed(now int64) {
	m.now = now
	if t := m.task; t != nil && t.State == TakeOver {
		m.completed(t)
	}
}

// Applied reports that the given number of stream bytes have been executed.
func (m *Manager) Applied(bytes int) {
	if t := m.task; t != nil && t.Import {
		t.importing.applied += int64(bytes)
	}
}

// The buffer is applied in slices, so that clients are served in between. The source gets an ACK after every interval
// (loading-process-events-interval-bytes).
const (
	bufferSlice   = 256 << 10
	slowSlice     = 16 << 10 // with key-load-delay
	ackAfterBytes = 2 << 20
)

// wakeImport mirrors the first half of asmBeforeSleep.
func (m *Manager) wakeImport(t *Task) {
	switch t.State {
	case None:
		m.start(t)
	case ReadyToStream:
		m.logf(false, "Starting to stream accumulated buffer for the import task (%d bytes)", t.importing.size)
		t.State = StreamingBuffer
		m.drain(t)
	case StreamingBuffer:
		m.drain(t)
	}
}

// drain applies one slice of the buffer. Mirrors asmSyncBufferStreamToDb, which applies all of it and processes events in between.
func (m *Manager) drain(t *Task) {
	s := &t.importing
	if m.now < s.next {
		return
	}
	if m.held && s.size > 0 && !m.step {
		m.do(Stop{})
		return
	}
	m.step = false
	size, delay := bufferSlice, m.node.Settings().LoadDelay
	if delay > 0 {
		size, s.next = slowSlice, m.now+max(delay/1000, 1)
	}
	if s.size > 0 {
		var part []byte
		for len(part) < size && len(s.buffer) > 0 {
			n := min(size-len(part), len(s.buffer[0]))
			part = append(part, s.buffer[0][:n]...)
			if s.buffer[0] = s.buffer[0][n:]; len(s.buffer[0]) == 0 {
				s.buffer = s.buffer[1:]
			}
		}
		s.size -= int64(len(part))
		m.do(Apply{Main, part})
		if s.applied/ackAfterBytes != s.acked/ackAfterBytes {
			s.acked = s.applied
			m.ack(t)
		}
		return
	}
	if s.ended {
		m.takeOver(t)
		return
	}
	t.State = WaitStreamEOF
	m.logf(false, "Successfully streamed accumulated buffer for the import task, applied offset: %d", s.applied)
	if !m.breaks(Main, t) {
		m.ack(t)
	}
}

// ack sends the applied offset to the source. Mirrors asmImportSendACK.
func (m *Manager) ack(t *Task) {
	m.send(Main, "CLUSTER", "SYNCSLOTS", "ACK", t.State.String(), strconv.FormatInt(t.importing.applied, 10))
}

// tickImport mirrors the first half of asmCron.
func (m *Manager) tickImport(t *Task) {
	s, timeout := &t.importing, m.node.Settings().Timeout
	second := m.ticks%cronsPerSecond == 0
	switch {
	case t.State == Failed && second && !m.node.DiskFails(): // the first write would fail again
		t.reset()
		t.Retries++
		m.start(t)
	case t.State == WaitStreamEOF:
		m.ack(t)
		if timedOut(m.now, s.lastIO[Main], timeout) {
			m.failTask(t, "Main channel - Connection timeout")
		}
	case t.State == AccumulateBuffer && t.snapshot == ChannelTransfer:
		if timedOut(m.now, s.lastIO[Snapshot], timeout) {
			m.failTask(t, "RDB channel - Connection timeout")
		}
	case t.State == SendSyncSlots && second:
		m.askForSlots(t)
	}
}

// timedOut reports whether more than timeout has passed since the last I/O. All are in ms, but are compared in whole seconds, as in Redis.
func timedOut(now, lastIO, timeout int64) bool { return now/1000-lastIO/1000 > timeout/1000 }
