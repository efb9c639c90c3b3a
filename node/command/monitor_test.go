package command

import (
	"strings"
	"testing"
)

// MONITOR shows a blocking command once, when it arrives.
func TestMonitorOfWaiting(t *testing.T) {
	r := newRig(t)
	r.run(`
		m MONITOR => +OK
		a BLPOP b 0 =>
		d RPUSH b 1 => :1
		a <= *2|$1|b|$1|1
	`)
	var received []string
	for line := range strings.Lines(string(r.clients["m"].Out)) {
		_, words, _ := strings.Cut(strings.TrimSpace(line), "] ")
		received = append(received, words)
	}
	if got, want := strings.Join(received, "\n"), "\"BLPOP\" \"b\" \"0\"\n\"RPUSH\" \"b\" \"1\""; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
