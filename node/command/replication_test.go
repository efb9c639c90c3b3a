package command

import (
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
