package command

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// trimmingRig returns an engine with one key that awaits trimming in the other node's slot, and one key that stays.
func trimmingRig(t *testing.T) *rig {
	r := newRig(t)
	r.run(`x DEBUG ASM-TRIM-METHOD active -1 => +OK`)
	r.e.DB.Put([]byte("a"), &store.Object{Kind: store.String, Str: []byte("old")}, 0) // slot 15495
	r.run(`x SET b 1 => +OK`)
	r.e.migration.Trim(slotOf("a"))
	return r
}

// slotOf returns the set of a key's slot.
func slotOf(key string) *slot.Set {
	var s slot.Set
	s.Add(slot.Of([]byte(key)))
	return &s
}

// importing starts an import of a key's slot, and puts it in a state.
func (r *rig) importing(key string, state asm.State) {
	r.t.Helper()
	if _, reason := r.e.migration.Import(r.e.clock.Mono.Ms(), slotOf(key)); reason != "" {
		r.t.Fatal(reason)
	}
	r.e.migration.Tasks()[0].State = state
}

// The master's stream stops at a write to a slot under trimming, which would otherwise delete the new key too.
func TestStreamWaitsForTrim(t *testing.T) {
	r := trimmingRig(t)
	stream := slices.Concat(resp.AppendCommandStrings(nil, "SET", "{b}1", "x"), resp.AppendCommandStrings(nil, "SET", "a", "new"),
		resp.AppendCommandStrings(nil, "SET", "{b}2", "x"))
	for part := range slices.Chunk(stream, 7) {
		r.apply(part)
	}
	r.e.BeforeSleep()
	if r.e.DB.Held("{b}1") == nil || r.e.DB.Held("{b}2") != nil || string(r.e.DB.Held("a").Str) != "old" {
		t.Fatal("the stream does not stop before the write to the slot")
	}
	r.run(`x DEBUG ASM-TRIM-METHOD active 0 => +OK`)
	r.e.MigrationCron()
	r.e.BeforeSleep()
	if r.e.DB.Held("{b}2") == nil || string(r.e.DB.Held("a").Str) != "new" {
		t.Fatal("the stream does not go on when the old keys are gone")
	}
	if !slices.ContainsFunc(r.host.log, func(l string) bool { return strings.HasPrefix(l, "Unblocking master client") }) {
		t.Errorf("the log does not say so: %q", r.host.log)
	}
}

// Files omit keys that await trimming, because nothing later in the append-only file would delete them.
func TestFilesOmitKeysThatAwaitTrimming(t *testing.T) {
	r := trimmingRig(t)
	if keys, left := r.e.Snapshot(); keys.Keys != 1 || left != 1 {
		t.Errorf("a snapshot has %d keys, and %d are left out", keys.Keys, left)
	}
	if log := r.e.AppendState(nil); !bytes.Contains(log, []byte("\r\nb\r\n")) || bytes.Contains(log, []byte("old")) {
		t.Errorf("the log has %q", log)
	}
}

// Tracking clients get an invalidation for each trimmed key.
func TestTrimInvalidatesCaches(t *testing.T) {
	r := newRig(t)
	r.client("reader").Proto = 3
	r.e.DB.Put([]byte("a"), &store.Object{Kind: store.String, Str: []byte("old")}, 0)
	r.run(`reader CLIENT TRACKING ON BCAST => +OK`)
	r.e.migration.Trim(slotOf("a"))
	r.e.MigrationCron()
	r.e.BeforeSleep()
	if got := r.take("reader"); r.e.DB.Len() != 0 || !strings.Contains(got, "invalidate") || !strings.Contains(got, "\r\na\r\n") {
		t.Errorf("%d keys are left, and the client received %q", r.e.DB.Len(), got)
	}
}

// recorder stands in for the append-only file of an importing engine.
type recorder struct {
	SlotHost
	e       *Engine
	written string
	owned   bool // the node owned the slots at the time of the write
}

func (r *recorder) HangUpSource(asm.Channel) {}

func (r *recorder) WriteJournal() {
	r.written = string(r.e.AppendAOF(nil))
	r.owned = r.e.Cluster.Owner(slot.Of([]byte("{a}"))) == r.e.Cluster.ID()
}

// Imported keys reach the append-only file before the slots are claimed, so that a crash cannot leave slots without their keys.
func TestKeysBeforeClaim(t *testing.T) {
	r := migrationRig(t)
	file := &recorder{e: r.e}
	r.e.host.slots, r.e.host.recorder = file, file
	r.e.SetAOF(true)
	r.importing("{a}", asm.WaitStreamEOF)
	r.e.applySource(asm.Main, slices.Concat(resp.AppendCommandStrings(nil, "SET", "{a}1", "last"), resp.AppendCommandStrings(nil, "CLUSTER", "SYNCSLOTS", "STREAM-EOF")))
	r.e.performMigration()
	if r.e.Cluster.Owner(slot.Of([]byte("{a}"))) != r.e.Cluster.ID() {
		t.Fatal("the slot is not claimed")
	}
	if !strings.Contains(file.written, "last") || file.owned {
		t.Errorf("when the file was written it got %q, and the slot was this node's: %v", file.written, file.owned)
	}
}

// silentPeer is a network in which the other node of a migration never answers.
type silentPeer struct{ SlotHost }

func (silentPeer) DialSource(asm.Channel, string, int)  {}
func (silentPeer) SendSource(asm.Channel, []byte)       {}
func (silentPeer) HangUpSource(asm.Channel)             {}
func (silentPeer) SendSlots(_ *Client, s *SlotSnapshot) { s.Keys.Close() }
func (silentPeer) Written(*Client) (int64, int64)       { return 0, 0 }

func migrationRig(t testing.TB, directives ...string) *rig {
	r := newRig(t, directives...)
	r.run(`
		x CLUSTER SETSLOT 866 STABLE => +OK
		x CLUSTER SETSLOT 12182 STABLE => +OK`)
	r.e.host.slots = silentPeer{}
	return r
}

// Timeouts of a migration ignore the system clock. The times in its status follow it.
func TestMigrationIgnoresClockStep(t *testing.T) {
	const hour = 3600_000
	r := migrationRig(t, "repl-timeout 5")
	r.e.Execute(r.client("a"), bytesOf(strings.Fields("CLUSTER MIGRATION IMPORT 9000 9000")))
	task, created := r.e.migration.Tasks()[0], r.now
	r.e.BeforeSleep()
	r.e.SourceUp(asm.Main)
	task.State = asm.WaitStreamEOF
	wait := func(ms int64) {
		for range ms / 100 {
			r.advance(100)
			r.e.MigrationCron()
			r.e.BeforeSleep()
		}
	}
	r.e.SetStep(hour * 1000)
	if wait(3000); task.State != asm.WaitStreamEOF || task.Retries != 0 {
		t.Fatalf("3 s into a timeout of 5 s the task is %s after %d retries", task.State, task.Retries)
	}
	r.expect("CLUSTER MIGRATION STATUS ALL", "create_time\r\n:"+strconv.Itoa(int(created+hour))+"\r\n")
	if wait(6000); !strings.Contains(task.Error, "timeout") {
		t.Error("the task does not time out")
	}
}

// The destination gets every write to its slots, however large it is and whatever its command is called.
func TestUnusualWritesAreMigrated(t *testing.T) {
	longtest.Slow(t)
	for name, argv := range map[string][]string{
		"many arguments":  append([]string{"RPUSH", "b"}, slices.Repeat([]string{"x"}, 1<<20)...),
		"renamed command": {"PUT", "b", "v"},
	} {
		r := migrationRig(t, "rename-command SET PUT")
		r.e.downstream.CreateBacklog()
		main, snapshot := r.client("main"), r.client("snapshot")
		if why := r.e.migration.Sync(r.e.clock.Mono.Ms(), main.ID, bus.ID{}, me, slotOf("b")) + r.e.migration.OpenSnapshot(r.e.clock.Mono.Ms(), snapshot.ID, me); why != "" {
			t.Fatal(why)
		}
		r.e.performMigration()
		r.e.Execute(r.client("a"), bytesOf(argv))
		r.e.BeforeSleep()
		if got := r.take("main"); !strings.HasSuffix(got, string(resp.AppendCommandStrings(nil, argv...))) {
			t.Errorf("%s: the destination gets %.80q", name, got)
		}
	}
}
