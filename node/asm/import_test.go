package asm

import (
	"strings"
	"testing"
)

// importUntil brings a destination to a state, acting as a source that answers at once.
func (r *rig) importUntil(at State) {
	r.t.Helper()
	slots := ranges(100, 101)
	if _, reason := r.m.Import(r.now, &slots); reason != "" {
		r.t.Fatal(reason)
	}
	for _, step := range []struct {
		at State
		do func()
	}{
		{None, func() { r.m.BeforeSleep(r.now) }},
		{Connecting, func() { r.m.Connected(r.now, Main, "secret") }},
		{AuthReply, func() { r.m.Received(r.now, Main, []byte("+OK\r\n")) }},
		{HandshakeReply, func() { r.m.Received(r.now, Main, []byte("+OK\r\n")) }},
		{SyncSlotsReply, func() { r.m.Received(r.now, Main, []byte("+RDBCHANNELSYNCSLOTS\r\n")) }},
		{InitSnapshotChannel, func() {
			r.m.Connected(r.now, Snapshot, "secret")
			r.m.Received(r.now, Snapshot, []byte("+OK\r\n+SLOTSSNAPSHOT\r\n"))
		}},
		{AccumulateBuffer, func() {
			r.m.Received(r.now, Main, []byte("stream"))
			r.m.SnapshotEnded(r.now)
		}},
		{ReadyToStream, func() { r.m.BeforeSleep(r.now) }},
		{StreamingBuffer, func() { r.m.BeforeSleep(r.now) }},
		{WaitStreamEOF, func() { r.m.StreamEnded(r.now) }},
	} {
		if r.m.Tasks()[0].State != step.at {
			r.t.Fatalf("the task is in state %s, not %s", r.m.Tasks()[0].State, step.at)
		}
		if step.at == at {
			return
		}
		step.do()
		r.take()
	}
}

// importStates are those in which a destination can be held.
var importStates = []State{
	None, Connecting, AuthReply, HandshakeReply, SyncSlotsReply, InitSnapshotChannel, AccumulateBuffer, ReadyToStream, StreamingBuffer, WaitStreamEOF,
}

// The destination performs every effect in order, from the handshake to the claim.
func TestImport(t *testing.T) {
	r := newRig(t)
	slots := ranges(100, 101)
	id, reason := r.m.Import(r.now, &slots)
	if reason != "" {
		t.Fatal(reason)
	}
	r.want("the request")
	r.m.BeforeSleep(r.now)
	r.want("the first sleep", "notify connecting", "dial main")
	r.m.Connected(r.now, Main, "secret")
	r.want("the connection", "main> AUTH internal connection secret")
	r.m.Received(r.now, Main, []byte("+O"))
	r.want("half a reply")
	r.m.Received(r.now, Main, []byte("K\r\n"))
	r.want("its end", "main> CLUSTER SYNCSLOTS CONF NODE-ID "+here.String())
	r.m.Received(r.now, Main, []byte("+OK\r\n"))
	r.want("CONF", "main> CLUSTER SYNCSLOTS SYNC "+id+" 100 101")
	r.m.Received(r.now, Main, []byte("+RDBCHANNELSYNCSLOTS\r\n"))
	r.want("SYNC", "dial snapshot")
	r.m.Connected(r.now, Snapshot, "secret")
	r.want("the other connection", "snapshot> AUTH internal connection secret")
	r.m.Received(r.now, Snapshot, []byte("+OK\r\n"))
	r.want("AUTH", "snapshot> CLUSTER SYNCSLOTS RDBCHANNEL "+id)
	r.m.Received(r.now, Snapshot, []byte("+SLOTSSNAPSHOT\r\nkeys"))
	r.want("the first keys", `apply snapshot "keys"`)
	r.m.Received(r.now, Main, []byte("write"))
	r.want("a write that comes too early")
	if now, peak := r.m.Kept(); now != 5 || peak != 5 {
		t.Errorf("%d bytes are kept, %d at most", now, peak)
	}
	if !r.m.SnapshotEnded(r.now) {
		t.Fatal("the end of the keys is not taken")
	}
	r.want("the last key", "hangup snapshot")
	r.m.BeforeSleep(r.now)
	r.want("a sleep", `apply main "write"`)
	r.m.BeforeSleep(r.now)
	r.want("the next", "main> CLUSTER SYNCSLOTS ACK wait-stream-eof 5")
	r.m.Received(r.now, Main, []byte("more"))
	r.want("another write", `apply main "more"`)
	r.m.Tick(r.now)
	r.want("a cron", "main> CLUSTER SYNCSLOTS ACK wait-stream-eof 9")
	if !r.m.StreamEnded(r.now) {
		t.Fatal("the end of the stream is not taken")
	}
	r.want("the end", "hangup main", "claim 100-101", "notify completed")
	r.is(Completed, "")
}

// STREAM-EOF may arrive while the buffer drains. The claim must then wait until it is empty.
func TestImportEndsEarly(t *testing.T) {
	r := newRig(t)
	r.importUntil(ReadyToStream)
	r.m.HoldStream(true)
	r.m.BeforeSleep(r.now)
	r.want("a sleep while the stream is held", "stop")
	if !r.m.StreamEnded(r.now) {
		t.Fatal("the end is not taken")
	}
	r.want("the end")
	r.m.HoldStream(false)
	r.m.BeforeSleep(r.now)
	r.want("the release", `apply main "stream"`)
	r.m.BeforeSleep(r.now)
	r.want("the end of the buffer", "hangup main", "claim 100-101", "notify completed")
}

// A refused import gives its reason and has no effect.
func TestImportRefused(t *testing.T) {
	for _, tc := range []struct {
		name   string
		lo, hi uint16
		change func(*rig)
		want   string
	}{
		{"own slots", 0, 5, nil, "this node is already the owner of the slot range"},
		{"two sources", 150, 250, nil, "slots belong to different source nodes"},
		{"own and others", 99, 100, nil, "slots belong to different source nodes"},
		{"nobody's", 299, 300, nil, "slot has no owner: 300"},
		{"replica", 100, 100, func(r *rig) { r.node.replica = true }, "slot migration not allowed on replica."},
		{"key by key", 100, 100, func(r *rig) { r.node.resharding = true }, "all slot states must be STABLE to start a slot migration task."},
		{"overlap", 90, 120, func(r *rig) { r.importUntil(AuthReply) }, "overlapping import exists for slot range: 90-120"},
		{"another import", 110, 120, func(r *rig) { r.importUntil(AuthReply) }, "another ASM task is already in progress"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t)
			if tc.change != nil {
				tc.change(r)
			}
			before := len(r.m.Tasks())
			slots := ranges(tc.lo, tc.hi)
			if _, reason := r.m.Import(r.now, &slots); reason != tc.want {
				t.Errorf("%q, want %q", reason, tc.want)
			}
			if r.want("a refusal"); len(r.m.Tasks()) != before {
				t.Errorf("the tasks are %s", tasksText(r.m.Tasks()))
			}
		})
	}
}

// Redis reports errno 0 for a connection that is reset during the handshake.
func TestImportResetInHandshake(t *testing.T) {
	r := newRig(t)
	r.importUntil(AuthReply)
	r.m.Lost(r.now, Main, "Connection reset by peer")
	r.is(Failed, "Main channel - Failed to sync with source node: Success")
}

// In every state, a lost connection ends the attempt and deletes the imported keys, and a retry starts a second later.
func TestImportLostAnywhere(t *testing.T) {
	for _, at := range importStates[1:] {
		for ch := range openChannels(at) {
			t.Run(at.String(), func(t *testing.T) {
				r := newRig(t)
				r.importUntil(at)
				r.m.Lost(r.now, ch, "Connection reset by peer")
				r.take()
				r.is(Failed, [...]string{Main: "Main channel - ", Snapshot: "RDB channel - "}[ch])
				if r.up != [2]bool{} {
					t.Error("a connection stays")
				}
				r.m.BeforeSleep(r.now)
				r.want("the next sleep", "trim 100-101")
				for range cronsPerSecond {
					r.now += 100
					r.m.Tick(r.now)
				}
				r.want("a second", "notify connecting", "dial main")
				if task := r.m.Tasks()[0]; task.Retries != 1 {
					t.Errorf("%d retries", task.Retries)
				}
			})
		}
	}
}

// openChannels yields the channels that are open in a state.
func openChannels(at State) func(func(Channel) bool) {
	return func(yield func(Channel) bool) {
		if yield(Main) && (at == InitSnapshotChannel || at == AccumulateBuffer) {
			yield(Snapshot)
		}
	}
}

// A canceled import is not retried, whatever its state, and its keys are deleted.
func TestImportCanceledAnywhere(t *testing.T) {
	for _, at := range importStates {
		t.Run(at.String(), func(t *testing.T) {
			r := newRig(t)
			r.importUntil(at)
			if n := r.m.CancelAll(r.now, "user request"); n != 1 {
				t.Fatalf("%d tasks are cancelled", n)
			}
			r.take()
			r.is(Canceled, "Cancelled due to user request (state: "+at.String()+",")
			if r.up != [2]bool{} || r.m.Active() != 0 {
				t.Error("something of it goes on")
			}
			r.m.BeforeSleep(r.now)
			r.want("the next sleep", "trim 100-101")
			for range 3 * cronsPerSecond {
				r.now += 100
				r.m.Tick(r.now)
				r.m.BeforeSleep(r.now)
			}
			r.want("three seconds")
		})
	}
}

// The destination reports each refusal of the source.
func TestImportRefusals(t *testing.T) {
	for _, tc := range []struct {
		at    State
		ch    Channel
		reply string
		want  string
	}{
		{AuthReply, Main, "-WRONGPASS no", "Main channel - Failed to sync with source node: Error reply to AUTH from the source: -WRONGPASS no"},
		{HandshakeReply, Main, "-ERR no", "Main channel - Failed to sync with source node: Error reply to CLUSTER SYNCSLOTS CONF from the source: -ERR no"},
		{SyncSlotsReply, Main, "-ERR no", "Main channel - Failed to sync with source node: Error reply to CLUSTER SYNCSLOTS SYNC from the source: -ERR no"},
		{SyncSlotsReply, Main, strings.Repeat("x", maxReply+1), "Main channel - Failed to sync with source node: Success"},
	} {
		r := newRig(t)
		r.importUntil(tc.at)
		text := tc.reply
		if len(text) <= maxReply {
			text += "\r\n"
		}
		r.m.Received(r.now, tc.ch, []byte(text))
		r.take()
		r.is(Failed, tc.want)
	}
	r := newRig(t)
	r.importUntil(SyncSlotsReply)
	r.m.Received(r.now, Main, []byte("-NOTREADY wait\r\n"))
	r.want("a source that is not ready")
	r.is(SendSyncSlots, "")
	for range cronsPerSecond {
		r.now += 100
		r.m.Tick(r.now)
	}
	r.want("a second", "main> CLUSTER SYNCSLOTS SYNC "+r.m.Tasks()[0].ID+" 100 101")

	r.m.Received(r.now, Main, []byte("-NOTREADY wait\r\n+RDBCHANNELSYNCSLOTS\r\n")) // the reply comes before the retry
	r.is(InitSnapshotChannel, "")
}

// The import fails if the source is silent for longer than repl-timeout.
func TestImportTimeouts(t *testing.T) {
	for at, want := range map[State]string{
		WaitStreamEOF: "Main channel - Connection timeout", AccumulateBuffer: "RDB channel - Connection timeout",
	} {
		r := newRig(t)
		r.importUntil(at)
		r.now += r.node.set.Timeout
		r.m.Tick(r.now)
		r.take()
		r.is(at, "")
		r.now += 1000
		r.m.Tick(r.now)
		r.take()
		r.is(Failed, want)
	}
}

// The stream buffer is bounded; the rest stays with the source.
func TestImportBufferLimit(t *testing.T) {
	r := newRig(t)
	r.node.set.BufferLimit = 10
	r.importUntil(AccumulateBuffer)
	for i, hungry := range []bool{true, false} {
		r.m.Received(r.now, Main, []byte("12345678"))
		if r.m.CanRead() != hungry {
			t.Errorf("after %d parts it wants more: %v", i+1, !hungry)
		}
	}
	r.m.SnapshotEnded(r.now)
	if !r.m.CanRead() {
		t.Error("it wants nothing when the keys are there")
	}
}

// An unexpected EOF marker on either channel is rejected.
func TestImportUnexpectedEnds(t *testing.T) {
	for _, at := range importStates {
		r := newRig(t)
		r.importUntil(at)
		if at != AccumulateBuffer && r.m.SnapshotEnded(r.now) {
			t.Errorf("SNAPSHOT-EOF is taken in state %s", at)
		}
		if at != StreamingBuffer && at != WaitStreamEOF && r.m.StreamEnded(r.now) {
			t.Errorf("STREAM-EOF is taken in state %s", at)
		}
		r.take()
		r.is(at, "")
	}
}

// An import that has emptied its buffer tells the source so, even if another write arrives in every turn.
func TestImportCatchesUpUnderConstantWrites(t *testing.T) {
	r := newRig(t)
	r.importUntil(AccumulateBuffer)
	r.m.Received(r.now, Main, []byte("write"))
	r.m.SnapshotEnded(r.now)
	r.m.BeforeSleep(r.now)
	r.take()
	r.m.Received(r.now, Main, []byte("more"))
	r.want("the next write", "main> CLUSTER SYNCSLOTS ACK wait-stream-eof 5", `apply main "more"`)
}
