//go:build slow

package server

import (
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// While a script runs, other clients get BUSY and may kill it. The answers are those of Redis 8.6.3.
func TestBusyScript(t *testing.T) {
	t.Parallel()
	const busy = "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n"
	n := start(t, t.TempDir(), "--busy-reply-threshold", "1")
	c, r := n.dialClient()
	c.Write(resp.AppendCommandStrings(nil, "EVAL", "while true do end", "0"))
	eventually(t, "PING is refused", func() bool { return n.do("PING") == busy })
	for _, step := range [][2]string{
		{"ECHO x", busy}, {"FUNCTION KILL", busy}, {"SHUTDOWN", busy}, {"MULTI", "+OK\r\n"}, {"SCRIPT KILL", "+OK\r\n"},
	} {
		n.equal(step[0], step[1])
	}
	want := "-ERR Script killed by user with SCRIPT KILL... script: 694a5fe1ddb97a4c6a1bf299d9537c7d3d0f84e7, on @user_script:1.\r\n"
	expectReply(t, r, want)
	n.equal("SCRIPT KILL", "-NOTBUSY No scripts in execution right now.\r\n")
}

// A client blocked on a key that a script pushes to is served when the script ends, even if others got BUSY meanwhile.
func TestBusyScriptPushes(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--busy-reply-threshold", "1")
	own(t, n)
	waits, popped := n.dialClient()
	waits.Write(resp.AppendCommandStrings(nil, "BLPOP", "list", "0"))
	n.await("INFO clients", "blocked_clients:1\r\n")
	runs, over := n.dialClient()
	const push = "redis.call('RPUSH', KEYS[1], 'x') for i = 1, 2e6 do end return 'done'"
	runs.Write(resp.AppendCommandStrings(nil, "EVAL", push, "1", "list"))
	eventually(t, "the node is idle again", func() bool { return n.do("PING") == "+PONG\r\n" && n.do("EXISTS", "list") == ":0\r\n" })
	expectReply(t, over, "$4\r\ndone\r\n")
	expectReply(t, popped, "*2\r\n$4\r\nlist\r\n$1\r\nx\r\n")
}

// TIME advances once a script is slow, and its keys still do not expire.
func TestBusyScriptSeesTheTime(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--busy-reply-threshold", "1")
	own(t, n)
	c, r := n.dialClient()
	const waits = `local function ms() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end
redis.call('SET', KEYS[1], 'v', 'PX', 5) local stop = ms() + 20 while ms() < stop do end return redis.call('PTTL', KEYS[1])`
	c.Write(resp.AppendCommandStrings(nil, "EVAL", waits, "1", "k"))
	expectReply(t, r, ":5\r\n")
}
