//go:build slow

package server

import (
	"path/filepath"
	"strconv"
	"testing"
)

// A restart restores the writes from before and while appendonly was on, and none from after it was turned off.
func TestAppendOnlyFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir)
	own(t, n)
	n.do("SET", "before", "1")
	n.expect("INFO persistence", "aof_enabled:0")
	n.do("CONFIG", "SET", "appendonly", "yes")
	n.await("INFO persistence", "aof_rewrite_in_progress:0")
	n.do("RPUSH", "while", "a", "b")
	n.do("LPOP", "while")
	n.expect("INFO persistence", "aof_enabled:1")
	n.do("CONFIG", "SET", "appendonly", "no")
	n.do("SET", "after", "1")
	n.stop()

	n = start(t, dir, "--appendonly", "yes", "--appendfsync", "always")
	n.await("CLUSTER INFO", "cluster_state:ok")
	for key, want := range map[string]string{"before": "+string", "while": "+list", "after": "+none"} {
		n.equal("TYPE "+key, want+"\r\n")
	}
	n.equal("LRANGE while 0 -1", "*1\r\n$1\r\nb\r\n")
	n.do("DEL", "before")
	n.stop()

	n = start(t, dir, "--appendonly", "yes")
	n.equal("DBSIZE", ":1\r\n")
}

// Without an append-only file, DEBUG LOADAOF drops the keys and then fails, as in Redis.
func TestLoadMissingAppendOnlyFile(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--enable-debug-command", "yes")
	own(t, n)
	n.equal("SET k v", "+OK\r\n")
	n.equal("DEBUG LOADAOF", "-ERR Error trying to load the AOF files, check server logs.\r\n")
	n.equal("DBSIZE", ":0\r\n")
}

// An unreadable AOF is rejected with Redis's message and left unchanged.
func TestAppendOnlyFileRefused(t *testing.T) {
	t.Parallel()
	const whole = "*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n1\r\n"
	for _, tc := range []struct{ text, args, want string }{
		{whole + "nonsense\r\n", "", "Bad file format reading the append only file appendonlydir/appendonly.aof at offset 27. "},
		{whole + whole[:9], "--aof-load-truncated no", "Unexpected end of file reading the append only file appendonly.aof. You can: "},
		{"*1\r\n$6\r\nNOSUCH\r\n", "", "Unknown command 'NOSUCH' reading the append only file appendonly.aof"},
		{"*3\r\n$5\r\nBLPOP\r\n$1\r\nb\r\n$1\r\n0\r\n", "", "slotnode does not execute 'blpop' of an append-only file"},
		{"REDIS0013", "", "appendonly.aof: offset 9: unexpected EOF"},
	} {
		dir := dirWith(t, "appendonly.aof", tc.text)
		expectNoStart(t, dir, "--appendonly yes "+tc.args, tc.want)
		if left := readFile(t, dir, "appendonlydir", "appendonly.aof"); left != tc.text {
			t.Errorf("%q: left %q", tc.text, left)
		}
	}
}

// BGREWRITEAOF leaves one base and one incremental file, which hold the writes from before, during and after it.
func TestRewriteAOF(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, "--appendonly", "yes", "--save", "")
	own(t, n)
	for i := range 200 {
		n.do("SET", "k", strconv.Itoa(i))
	}
	n.do("RPUSH", "before", "1")
	n.equal("BGREWRITEAOF", "+Background append only file rewriting started\r\n")
	n.do("RPUSH", "before", "2")
	n.await("INFO persistence", "aof_rewrite_in_progress:0")
	n.do("RPUSH", "before", "3")
	n.stop()
	files, err := filepath.Glob(filepath.Join(dir, "appendonlydir", "*"))
	if err != nil || len(files) != 3 {
		t.Errorf("files %v %v, want a manifest, a base and an increment", files, err)
	}

	n = start(t, dir, "--appendonly", "yes", "--save", "")
	n.await("CLUSTER INFO", "cluster_state:ok")
	n.equal("LRANGE before 0 -1", "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n")
	n.equal("GET k", "$3\r\n199\r\n")
}

// An AOF that is turned on, or only rewritten, holds the existing keys however soon the node stops.
func TestAOFHoldsExistingKeys(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string][]string{"switched on": {"CONFIG", "SET", "appendonly", "yes"}, "rewritten": {"BGREWRITEAOF"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			n := start(t, dir, "--save", "")
			own(t, n)
			n.do("SET", "before", "1")
			if got := n.do(begin...); got[0] != '+' {
				t.Fatal(got)
			}
			if name == "rewritten" {
				n.await("INFO persistence", "aof_rewrite_in_progress:0")
			}
			n.do("SET", "behind", "2")
			n.stop()
			n = start(t, dir, "--save", "", "--appendonly", "yes")
			n.await("GET before", "$1\r\n1\r\n")
			n.equal("GET behind", map[string]string{"switched on": "$1\r\n2\r\n", "rewritten": "$-1\r\n"}[name])
		})
	}
}
