package varies

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// The table names only commands that Redis has, and gives a reason for each.
func TestTable(t *testing.T) {
	table := commands.Table()
	known := func(name string) bool {
		return strings.HasPrefix(name, "debug|") || slices.ContainsFunc(table, func(c commands.Info) bool { return strings.EqualFold(c.Name, name) })
	}
	for _, e := range entries {
		if !known(e.name) || e.not == 0 || e.reason == "" {
			t.Errorf("%+v: want a command of Redis, engines and a reason", e)
		}
	}
	for name := range replies {
		if !known(name) {
			t.Errorf("replies to %q: Redis has no such command", name)
		}
	}
}

func TestNotSent(t *testing.T) {
	for _, tc := range []struct {
		name   string
		engine Engine
		sent   bool
	}{
		{"shutdown", Streams, false},
		{"shutdown", Cases, false},
		{"restore", Streams, true},
		{"restore", Cases, false},
		{"info", CasesComplete, false},
		{"info", Cases, true},
		{"get", Streams, true},
		{"acl|genpass", Cases, false},
		{"lolwut", Cases, true},
	} {
		if why := NotSent(tc.engine, tc.name); (why == "") != tc.sent {
			t.Errorf("%s by %d: %q", tc.name, tc.engine, why)
		}
	}
}

func TestHide(t *testing.T) {
	const info = "cluster_state:ok\r\ncluster_stats_messages_ping_sent:3\r\ncluster_size:1\r\n"
	for _, tc := range [][3]string{
		{"CLUSTER INFO", info, "cluster_state:ok\r\ncluster_size:1\r\n"},
		{"INFO", info, info},
		{"ROLE", "\"slave\"\n\"handshake\"", "\"slave\"\n\"connect\""},
	} {
		if got := Hide(tc[0], tc[1]); got != tc[2] {
			t.Errorf("%s: %q becomes %q", tc[0], tc[1], got)
		}
	}
	for step, good := range map[string]bool{
		"node a cluster-slot-stats-enabled=yes": false, "node a cluster-slot-stats-enabled=net": true, "node a": true,
	} {
		if why := Setting(step); (why == "") != good {
			t.Errorf("%s: %q", step, why)
		}
	}
}
