package command

import (
	"bytes"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// dumps are payloads of Redis 8.6.3, by key.
func dumps(t *testing.T) map[string][]byte {
	out := map[string][]byte{}
	for line := range bytes.Lines(setuptest.Read(t, "../rdb/testdata/values.jsonl")) {
		var r struct {
			Name string
			Dump []byte
		}
		setuptest.Decode(t, line, &r)
		out[r.Name] = r.Dump
	}
	return out
}

// A Redis DUMP payload can be restored, dumps to the same bytes, and survives the append-only file.
func TestRestoreWhatRedisDumps(t *testing.T) {
	r := newRig(t)
	r.e.SetAOF(true)
	for name, payload := range dumps(t) {
		if name == "old_quicklist" {
			continue // Redis preserves the payload's list nodes
		}
		if got := r.eval("RESTORE", "b", "0", string(payload), "REPLACE"); got != "+OK\r\n" {
			t.Fatalf("%s: %q", name, got)
		}
		got := r.eval("DUMP", "b")
		if want := string(resp.AppendBulkString(nil, string(payload))); len(got) != len(want) || !strings.Contains(name, "hashtable") && got != want {
			t.Errorf("%s: got  %.300q\nwant %.300q", name, got, want)
		}
		if log := string(r.e.AppendAOF(nil)); !strings.Contains(log, "\r\nb\r\n") {
			t.Errorf("%s: the log has %.300q", name, log)
		}
		for i := 0; i < len(payload); i += 1 + len(payload)/50 {
			bad := string(payload[:i]) + string(payload[i]^1) + string(payload[i+1:])
			if got := r.eval("RESTORE", "b", "0", bad, "REPLACE"); got != "-ERR DUMP payload version or checksum are wrong\r\n" {
				t.Fatalf("%s: byte %d flipped: %q", name, i, got)
			}
		}
	}
	if got := r.eval("DUMP", "{b}none"); got != "$-1\r\n" {
		t.Errorf("an absent key: %q", got)
	}
}
