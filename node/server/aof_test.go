package server

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// A restart restores the writes from before and while appendonly was on, and none from after it was turned off.
func TestAppendOnlyFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir)
	own(t, n)
	n.do("SET", "before", "1")
	if got := n.do("INFO", "persistence"); !strings.Contains(got, "aof_enabled:0") {
		t.Error(got)
	}
	n.do("CONFIG", "SET", "appendonly", "yes")
	eventually(t, "the log has a base", func() bool { return strings.Contains(n.do("INFO", "persistence"), "aof_rewrite_in_progress:0") })
	n.do("RPUSH", "while", "a", "b")
	n.do("LPOP", "while")
	if got := n.do("INFO", "persistence"); !strings.Contains(got, "aof_enabled:1") {
		t.Error(got)
	}
	n.do("CONFIG", "SET", "appendonly", "no")
	n.do("SET", "after", "1")
	n.stop()

	n = start(t, dir, "--appendonly", "yes", "--appendfsync", "always")
	eventually(t, "the cluster is up", func() bool { return strings.Contains(n.do("CLUSTER", "INFO"), "cluster_state:ok") })
	for key, want := range map[string]string{"before": `+string`, "while": `+list`, "after": `+none`} {
		if got := strings.TrimSpace(n.do("TYPE", key)); got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
	if got := n.do("LRANGE", "while", "0", "-1"); got != "*1\r\n$1\r\nb\r\n" {
		t.Errorf("while is %q", got)
	}
	n.do("DEL", "before")
	n.stop()

	n = start(t, dir, "--appendonly", "yes")
	if got := strings.TrimSpace(n.do("DBSIZE")); got != ":1" {
		t.Errorf("%s keys, want 1", got)
	}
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
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte(tc.text), 0o644); err != nil {
			t.Fatal(err)
		}
		out := &syncBuffer{}
		args := append([]string{
			"--port", strconv.Itoa(freePort(t)), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--dir", dir, "--appendonly", "yes",
		}, strings.Fields(tc.args)...)
		if code := Main(context.Background(), args, out, out); code != 1 || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%q: exit %d: %s\nwant %s", tc.text, code, out, tc.want)
		}
		if left, err := os.ReadFile(filepath.Join(dir, "appendonlydir", "appendonly.aof")); err != nil || string(left) != tc.text {
			t.Errorf("%q: left %q %v", tc.text, left, err)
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
	if got := n.do("BGREWRITEAOF"); got != "+Background append only file rewriting started\r\n" {
		t.Fatal(got)
	}
	n.do("RPUSH", "before", "2")
	eventually(t, "the log is written anew", func() bool { return strings.Contains(n.do("INFO", "persistence"), "aof_rewrite_in_progress:0") })
	n.do("RPUSH", "before", "3")
	n.stop()
	files, err := filepath.Glob(filepath.Join(dir, "appendonlydir", "*"))
	if err != nil || len(files) != 3 {
		t.Errorf("files %v %v, want a manifest, a base and an increment", files, err)
	}

	n = start(t, dir, "--appendonly", "yes", "--save", "")
	eventually(t, "the cluster is up", func() bool { return strings.Contains(n.do("CLUSTER", "INFO"), "cluster_state:ok") })
	if got := n.do("LRANGE", "before", "0", "-1") + n.do("GET", "k"); got != "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n$3\r\n199\r\n" {
		t.Errorf("got %q", got)
	}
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
				eventually(t, "the file is there", func() bool { return strings.Contains(n.do("INFO", "persistence"), "aof_rewrite_in_progress:0") })
			}
			n.do("SET", "behind", "2")
			n.stop()
			n = start(t, dir, "--save", "", "--appendonly", "yes")
			want := map[string]string{"switched on": "*2\r\n$1\r\n1\r\n$1\r\n2\r\n", "rewritten": "*2\r\n$1\r\n1\r\n$-1\r\n"}[name]
			own := func(key string) string { return n.do("GET", key) }
			eventually(t, "the node serves", func() bool { return strings.HasPrefix(own("before"), "$") })
			if got := "*2\r\n" + own("before") + own("behind"); got != want {
				t.Errorf("%q, want %q", got, want)
			}
		})
	}
}
