package server

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// While a script runs, other clients get BUSY and may kill it. The answers are those of Redis 8.6.3.
func TestBusyScript(t *testing.T) {
	t.Parallel()
	const busy = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n"
	n := start(t, t.TempDir(), "--busy-reply-threshold", "1")
	c, r := n.dialClient()
	if _, err := c.Write(resp.AppendCommandStrings(nil, "EVAL", "while true do end", "0")); err != nil {
		t.Fatal(err)
	}
	eventually(t, "PING is refused", func() bool { return n.do("PING") == busy })
	for _, step := range [][2]string{
		{"ECHO x", busy}, {"FUNCTION KILL", busy}, {"SHUTDOWN", busy}, {"MULTI", "+OK\r\n"}, {"SCRIPT KILL", "+OK\r\n"},
	} {
		if got := n.do(strings.Fields(step[0])...); got != step[1] {
			t.Errorf("%s: %q, want %q", step[0], got, step[1])
		}
	}
	want := "-ERR Script killed by user with SCRIPT KILL... script: 694a5fe1ddb97a4c6a1bf299d9537c7d3d0f84e7, on @user_script:1.\r\n"
	if got, err := r.ReadRaw(); err != nil || string(got) != want {
		t.Errorf("the script ends with\n%q, %v, want\n%q", got, err, want)
	}
	if got := n.do("SCRIPT", "KILL"); got != "-NOTBUSY No scripts in execution right now.\r\n" {
		t.Errorf("%q", got)
	}
}

// A client blocked on a key that a script pushes to is served when the script ends, even if others got BUSY meanwhile.
func TestBusyScriptPushes(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--busy-reply-threshold", "1")
	if got := n.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"); got != "+OK\r\n" {
		t.Fatal(got)
	}
	eventually(t, "the cluster is up", func() bool { return strings.Contains(n.do("CLUSTER", "INFO"), "cluster_state:ok") })
	waits, popped := n.dialClient()
	if _, err := waits.Write(resp.AppendCommandStrings(nil, "BLPOP", "list", "0")); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a client waits", func() bool { return strings.Contains(n.do("INFO", "clients"), "blocked_clients:1\r\n") })
	runs, over := n.dialClient()
	const push = "redis.call('RPUSH', KEYS[1], 'x') for i = 1, 2e6 do end return 'done'"
	if _, err := runs.Write(resp.AppendCommandStrings(nil, "EVAL", push, "1", "list")); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the node is idle again", func() bool { return n.do("PING") == "+PONG\r\n" && n.do("EXISTS", "list") == ":0\r\n" })
	if got, err := over.ReadRaw(); err != nil || string(got) != "$4\r\ndone\r\n" {
		t.Errorf("the script: %q, %v", got, err)
	}
	if got, err := popped.ReadRaw(); err != nil || string(got) != "*2\r\n$4\r\nlist\r\n$1\r\nx\r\n" {
		t.Errorf("BLPOP: %q, %v", got, err)
	}
}
