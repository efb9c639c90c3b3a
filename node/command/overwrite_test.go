package command

import (
	"bytes"
	"strings"
	"testing"
)

// A key that is past its time expires before a command overwrites it. An empty result deletes it without that, as in Redis 8.6.
func TestOverwritingAnExpiredKey(t *testing.T) {
	for command, want := range map[string]string{
		"MSET {b}d 1":                "expired new set",
		"SETEX {b}d 100 v":           "expired new set expire",
		"SUNIONSTORE {b}d {b}set":    "expired new sunionstore",
		"SORT {b}set STORE {b}d":     "expired new sortstore",
		"SINTERSTORE {b}d {b}absent": "del",
		"BITOP NOT {b}d {b}absent":   "del",
	} {
		r := newRig(t)
		r.run("a SADD {b}set 1 => :1\na SET {b}d v IFNE x PXAT 1 => +OK\na CONFIG SET notify-keyspace-events KAn => +OK")
		r.execute("s", bytes.Fields([]byte("SUBSCRIBE __keyspace@0__:{b}d")))
		r.take("s")
		r.execute("a", bytes.Fields([]byte(command)))
		var events []string
		for _, message := range strings.Split(r.take("s"), "*3\r\n")[1:] {
			words := strings.Fields(message)
			events = append(events, words[len(words)-1])
		}
		if got := strings.Join(events, " "); got != want {
			t.Errorf("%s: the events are %q, want %q", command, got, want)
		}
	}
}
