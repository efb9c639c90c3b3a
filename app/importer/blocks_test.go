package importer

import (
	"strings"
	"testing"
)

func TestNoBlockIsDroppedSilently(t *testing.T) {
	const typed = "h:1> GET k"
	for _, tc := range []struct {
		blocks []string
		want   string
	}{
		{[]string{"# mine\ncluster-enabled yes\nmaxmemory-policy allkeys-lfu", typed}, "node a maxmemory-policy=allkeys-lfu"},
		{[]string{"save \"\"\nappendonly yes", "GET k"}, "1 node, 1 command"},
		{[]string{"replicaof 192.0.2.1 1\nappendonly yes", typed}, "line 2: the directive replicaof was left out"},
		{[]string{"port 1\nmaxmemory 1gb", "port 2\nmaxmemory 2gb", typed + "\nh:2> PING"}, "node b maxmemory=2gb"},
		{[]string{"port 1\nmaxmemory 1gb", "port 2\nmaxmemory 2gb", typed}, "line 6: skipped: no node of the case has the port"},
		{[]string{"maxmemory 1gb", "redis-server --port 1 --maxmemory 2gb\nredis-cli -p 1 ping"}, "node a maxmemory=2gb"},
		{[]string{"SET k v\nAPPEND k w", typed}, "a SET k v\na APPEND k w\na GET k\n"},
		{[]string{"keys = r.scan()\nprint(keys)", typed}, "1 node, 1 command"},
		{[]string{typed, "Traceback:\n  in main"}, "line 5: skipped: this block has no command, answer or configuration"},
	} {
		report := "```\n" + strings.Join(tc.blocks, "\n```\n```\n") + "\n```\n"
		if got := imported(t, []byte(report)); !strings.Contains(got, tc.want) {
			t.Errorf("%q lacks %q:\n%s", tc.blocks, tc.want, got)
		}
	}
}
