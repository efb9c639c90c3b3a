package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// A save that the host canceled blocks neither another save nor writes.
func TestSaveCanceled(t *testing.T) {
	r := newRig(t)
	r.run("a BGSAVE => +Background saving started\na BGSAVE => -ERR Background save already in progress")
	r.e.SaveCanceled()
	r.run("a SET b v => +OK\na BGSAVE => +Background saving started")
}

// After a disk error or a failed replicated command, a replica either crashes or logs it and continues, as configured.
func TestReplicaInTrouble(t *testing.T) {
	set, wrong := resp.AppendCommandStrings(nil, "SET", "b", "v"), resp.AppendCommandStrings(nil, "INCR", "b")
	for _, tc := range []struct {
		directive, logError string
		stream              []byte
		ends, log           string
	}{
		{"", "No space left on device", set, "Replica was unable to write command to disk.", ""},
		{"replica-ignore-disk-write-errors yes", "No space left on device", set, "", "Replica is applying a command even though it is unable to write to disk."},
		{"", "", append(set, wrong...), "", "This replica is sending an error to its master: 'ERR value is not an integer or out of range' after processing the command 'incr'"},
		{"propagation-error-behavior panic-on-replicas", "", append(set, wrong...), "This replica panicked sending an error to its master after processing the command 'incr'", ""},
		{"propagation-error-behavior panic-on-replicas\nreplica-read-only no", "", append(set, wrong...), "", "This replica is sending an error"},
	} {
		r := newRig(t, tc.directive)
		r.e.SetLogError(tc.logError)
		ends := func() (why any) {
			defer func() { why = recover() }()
			r.apply(tc.stream)
			return nil
		}()
		if text, _ := ends.(FatalReplay); string(text) != tc.ends || !strings.Contains(strings.Join(r.host.log, "\n"), tc.log) {
			t.Errorf("%q with the disk error %q: it ends with %v and logs %q", tc.directive, tc.logError, ends, r.host.log)
		}
	}
}

// The replies are those of Redis 8.6.3, whose cron runs once a second and so starts the transfer up to a second earlier or later.
func TestDisklessSyncDelay(t *testing.T) {
	const eof, full = "REPLCONF capa eof", "+FULLRESYNC "
	for name, tc := range map[string]struct {
		directive, capa string
		waits           int64 // in ms
		then            []string
	}{
		"default":        {"", eof, 5000, nil},
		"without eof":    {"", "REPLCONF capa psync2", 0, nil},
		"from disk":      {"repl-diskless-sync no", eof, 0, nil},
		"no delay":       {"repl-diskless-sync-delay 0", eof, 0, nil},
		"lowered":        {"repl-diskless-sync-delay 100", eof, 2500, []string{"CONFIG SET repl-diskless-sync-delay 0"}},
		"enough of them": {"repl-diskless-sync-max-replicas 2", eof, 2500, []string{eof, "PSYNC ? -1"}},
	} {
		r := newRig(t, tc.directive)
		r.e.downstream.CanSnapshot = true
		send := func(who string, commands ...string) {
			for _, command := range commands {
				r.take(who)
				r.execute(who, bytesOf(strings.Fields(command)))
			}
		}
		send("replica", tc.capa, "PSYNC ? -1")
		if tc.waits > 0 {
			r.run("a SET b v => +OK")
			r.advance(tc.waits - 100)
			r.expect("INFO replication stats", "connected_slaves:1\r", ",state=wait_bgsave,offset=0,lag=0,", "sync_full:1\r")
			if got, want := r.take("replica"), strings.Repeat("\n", int(tc.waits-100)/1000); got != want {
				t.Errorf("%s: while it waits, the replica gets %q, want %q", name, got, want)
			}
			send("other", tc.then...)
			r.advance(100)
		}
		if got, want := r.take("replica"), fmt.Sprint(full, r.e.downstream.Backlog.ID, " ", r.e.downstream.Backlog.Offset, "\r\n"); got != want ||
			r.client("replica").Repl.Pending != nil {
			t.Errorf("%s: after %d ms, the replica gets %q, want %q and no earlier write", name, tc.waits, got, want)
		}
	}
}
