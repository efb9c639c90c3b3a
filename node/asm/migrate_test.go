package asm

import (
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// The clients by which the source knows the two connections of a destination.
const (
	mainClient     Client = 7
	snapshotClient Client = 8
)

// migrateUntil brings a source to a state, acting as a destination that answers at once.
func (r *rig) migrateUntil(at State) {
	r.t.Helper()
	slots := ranges(0, 9)
	if reason := r.m.Sync(r.now, mainClient, there, first, &slots); reason != "" {
		r.t.Fatal(reason)
	}
	r.take()
	for _, step := range []struct {
		at State
		do func()
	}{
		{WaitSnapshotChannel, func() { r.m.OpenSnapshot(r.now, snapshotClient, first) }},
		{SendSnapshotAndStream, func() { r.m.SnapshotSent(r.now, snapshotClient, true) }},
		{SendStream, func() { r.m.Ack(r.now, mainClient, "wait-stream-eof", 0) }},
		{Handoff, func() { r.m.BeforeSleep(r.now) }},
		{StreamEOF, func() {}},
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

var migrateStates = []State{WaitSnapshotChannel, SendSnapshotAndStream, SendStream, Handoff, StreamEOF}

// The source performs every effect in order, from the handshake to the loss of the slots.
func TestMigrate(t *testing.T) {
	r := newRig(t)
	slots := ranges(0, 9)
	if reason := r.m.Sync(r.now, mainClient, there, first, &slots); reason != "" {
		t.Fatal(reason)
	}
	r.want("SYNC", "notify wait-rdbchannel")
	r.m.Feed(5, []byte("early"))
	r.want("a write that the snapshot will have")
	if reason := r.m.OpenSnapshot(r.now, snapshotClient, first); reason != "" {
		t.Fatal(reason)
	}
	r.want("RDBCHANNEL", "slots 8 0-9")
	r.m.Feed(5, []byte("in"))
	r.m.Feed(10, []byte("out"))
	r.want("two writes", `write 7 "in"`)
	r.m.SnapshotSent(r.now, snapshotClient, true)
	r.m.Gone(r.now, snapshotClient)
	r.want("the last key")
	r.node.set.MaxLag = 1
	r.m.Ack(r.now, mainClient, "streaming-buffer", 0)
	r.want("a destination that is two bytes behind")
	r.m.Ack(r.now, mainClient, "wait-stream-eof", 1)
	r.want("one that is a byte behind", "pause")
	r.node.waiting = 1
	r.m.BeforeSleep(r.now)
	r.want("a sleep with something to write")
	r.node.waiting = 0
	r.m.BeforeSleep(r.now)
	r.want("a sleep with nothing to write", "end 7")
	r.m.Gone(r.now, mainClient)
	r.want("the end of the connection")
	r.now += 30
	if !r.m.SlotsLost(r.now, &slots) {
		t.Fatal("the loss is none of the task's")
	}
	r.want("the claim", "resume", "notify completed")
	r.is(Completed, "")
	if ms := r.m.Tasks()[0].WritePause(); ms != 30 {
		t.Errorf("writes waited for %d ms", ms)
	}
	r.m.BeforeSleep(r.now)
	r.want("the next sleep", "trim 0-9")
}

// In every state, losing the destination ends the attempt and resumes writes. After STREAM-EOF, only its claim or a timeout decides.
func TestMigrateLostAnywhere(t *testing.T) {
	for _, at := range migrateStates {
		t.Run(at.String(), func(t *testing.T) {
			r := newRig(t)
			r.migrateUntil(at)
			r.m.Gone(r.now, mainClient)
			r.take()
			if at == StreamEOF {
				r.is(StreamEOF, "")
				r.now += r.node.set.PauseTimeout
				r.m.BeforeSleep(r.now)
				r.take()
				r.is(Failed, "Server paused timeout")
			} else {
				r.is(Failed, "Main and RDB channel clients are disconnected.")
			}
			if r.paused {
				t.Error("writes wait for ever")
			}
			slots := ranges(0, 9)
			if reason := r.m.Sync(r.now, mainClient, there, first, &slots); reason != "" {
				t.Errorf("the destination may not try again: %s", reason)
			}
			if r.take(); r.m.Tasks()[0].Retries != 1 {
				t.Errorf("%d retries", r.m.Tasks()[0].Retries)
			}
		})
	}
}

// After any other end of a migration, writes are resumed, no connection remains, and no key is deleted.
func TestMigrateCanceledAnywhere(t *testing.T) {
	for _, tc := range []struct {
		name, want string
		do         func(*rig)
	}{
		{"user", "Cancelled due to user request", func(r *rig) { r.m.Cancel(r.now, first, "user request") }},
		{"forgotten destination", "Cancelled due to node deleted", func(r *rig) { r.node.gone = true; r.m.BeforeSleep(r.now) }},
		{"another's claim", "Cancelled due to slots configuration updated", func(r *rig) {
			some := ranges(3, 4)
			r.m.SlotsLost(r.now, &some)
		}},
	} {
		for _, at := range migrateStates {
			t.Run(tc.name+"/"+at.String(), func(t *testing.T) {
				r := newRig(t)
				r.migrateUntil(at)
				r.dropped = map[Client]bool{}
				tc.do(r)
				r.take()
				r.is(Canceled, tc.want)
				if r.paused || r.m.Feeds() || at != StreamEOF && !r.dropped[mainClient] {
					t.Errorf("paused %v, feeds %v, dropped %v", r.paused, r.m.Feeds(), r.dropped)
				}
				r.m.BeforeSleep(r.now)
				r.want("the next sleep")
			})
		}
	}
}

// The source gives the reason for each refusal.
func TestSyncRefused(t *testing.T) {
	for _, tc := range []struct {
		name   string
		lo, hi uint16
		dest   bus.ID
		change func(*rig)
		want   string
	}{
		{"slots of another", 100, 101, there, nil, "This node is not the owner of the slots"},
		{"stranger", 0, 1, bus.ID{1}, nil, "Destination node \x01" + string(make([]byte, 39)) + " is not a master"},
		{"replica", 0, 1, there, func(r *rig) { r.node.replica = true }, "slot migration not allowed on replica."},
		{"busy", 0, 1, there, func(r *rig) { r.migrateUntil(SendStream) }, "Another ASM task is already in progress"},
		{"importing", 0, 1, there, func(r *rig) { r.importUntil(AuthReply) }, "Another ASM task is already in progress"},
		{"fail point", 0, 1, there, func(r *rig) { r.m.SetFailPoint("migrate-main-channel", "none") }, notReady},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t)
			if tc.change != nil {
				tc.change(r)
			}
			slots := ranges(tc.lo, tc.hi)
			if reason := r.m.Sync(r.now, 9, tc.dest, first, &slots); reason != tc.want {
				t.Errorf("%q, want %q", reason, tc.want)
			}
		})
	}
}

// The migration fails if the destination reads nothing or never catches up.
func TestMigrateTimeouts(t *testing.T) {
	r := newRig(t)
	r.migrateUntil(SendStream)
	r.now += r.node.set.Timeout + 1000
	r.m.Tick(r.now)
	r.take()
	r.is(Failed, "Main channel - Connection timeout")

	r = newRig(t)
	r.m.SetFailPoint("migrate-main-channel", "handoff-prep")
	r.migrateUntil(SendStream)
	r.m.Ack(r.now, mainClient, "wait-stream-eof", 0)
	for range r.node.set.DrainTimeout / 1000 {
		r.now += 1000
		r.m.Ack(r.now, mainClient, "wait-stream-eof", 0)
		r.m.Tick(r.now)
	}
	r.take()
	r.is(SendStream, "")
	r.now++
	r.m.Tick(r.now)
	r.take()
	r.is(Failed, "Sync buffer drain timeout")
}

// Every fail point breaks the migration in the state that it names, and no other does.
func TestFailPoints(t *testing.T) {
	for _, tc := range []struct {
		channel string
		at      State
		reach   func(*rig)
	}{
		{"migrate-main-channel", WaitSnapshotChannel, func(r *rig) { r.m.OpenSnapshot(r.now, snapshotClient, first) }},
		{"migrate-main-channel", SendSnapshotAndStream, func(r *rig) { r.m.Feed(1, []byte("w")) }},
		{"migrate-main-channel", SendStream, func(r *rig) { r.m.Feed(1, []byte("w")) }},
		{"migrate-main-channel", Handoff, func(r *rig) { r.m.BeforeSleep(r.now) }},
	} {
		r := newRig(t)
		r.migrateUntil(tc.at)
		if !r.m.SetFailPoint(tc.channel, tc.at.String()) {
			t.Fatalf("there is no fail point %s %s", tc.channel, tc.at)
		}
		tc.reach(r)
		r.take()
		r.is(Failed, "Main and RDB channel clients are disconnected. (state: "+tc.at.String())
	}
	m := newRig(t).m
	for _, bad := range [][2]string{{"", "none"}, {"main", "none"}, {"import-main-channel", "x"}, {"import-main-channel", ""}} {
		if m.SetFailPoint(bad[0], bad[1]) {
			t.Errorf("%q is a fail point", bad)
		}
	}
}

// The destination closes the snapshot channel when it has all keys, and the source may see that first. Its timeouts must still begin.
func TestSnapshotChannelClosesFirst(t *testing.T) {
	r := newRig(t)
	r.migrateUntil(SendSnapshotAndStream)
	r.m.Gone(r.now, snapshotClient)
	r.m.SnapshotSent(r.now, snapshotClient, true)
	r.is(SendStream, "")
}
