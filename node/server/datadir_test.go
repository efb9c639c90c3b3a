package server

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// A node whose directory is renamed keeps working in it, as Redis does, and leaves nothing under the old name.
func TestDirectoryRenamed(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells the present name of a directory")
	}
	parent := t.TempDir()
	old, now := filepath.Join(parent, "old"), filepath.Join(parent, "now")
	if err := os.Mkdir(old, 0o755); err != nil {
		t.Fatal(err)
	}
	n := start(t, old, "--logfile", "node.log", "--appendonly", "yes")
	own(t, n)
	n.do("SET", "a", "1")
	if err := os.Rename(old, now); err != nil {
		t.Fatal(err)
	}
	n.do("SET", "b", "2")
	for _, words := range []string{"SAVE", "BGREWRITEAOF", "CLUSTER BUMPEPOCH", "CLUSTER SAVECONFIG"} {
		if got := n.do(strings.Fields(words)...); got[0] != '+' {
			t.Errorf("%s: %q", words, got)
		}
	}
	eventually(t, "the log is written anew", func() bool { return strings.Contains(n.do("INFO", "persistence"), "aof_rewrite_in_progress:0") })
	if got := n.do("CONFIG", "GET", "dir"); !strings.Contains(got, now) {
		t.Errorf("CONFIG GET dir: %q, want %s", got, now)
	}
	n.do("SET", "c", "3")
	n.stop()
	if _, err := os.Stat(old); err == nil {
		t.Errorf("%s is there again", old)
	}
	for name, want := range map[string]string{"dump.rdb": "REDIS", "node.log": "bye bye", "nodes.conf": "currentEpoch 1", "appendonlydir/appendonly.aof.manifest": "base.rdb"} {
		if text, err := os.ReadFile(filepath.Join(now, name)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v, no %q", name, err, want)
		}
	}
	if err := os.Remove(filepath.Join(now, "node.log")); err != nil {
		t.Fatal(err)
	}
	n = start(t, now, "--appendonly", "yes")
	if got := n.do("DBSIZE"); got != ":3\r\n" {
		t.Errorf("%q keys after the restart, want 3", got)
	}
}

// After the log file is renamed, a new one is created, as log rotation requires.
func TestLogRotated(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, "--logfile", "node.log")
	path := filepath.Join(dir, "node.log")
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	n.do("SAVE")
	if text, err := os.ReadFile(path); err != nil || !strings.Contains(string(text), "DB saved on disk") {
		t.Errorf("%v: %s", err, text)
	}
}

// After CONFIG SET dir, nodes.conf is saved in the new directory, so a restart there keeps the node's identity.
func TestNodesConfFollowsDir(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, t.TempDir(), "--enable-protected-configs", "yes")
	id := n.do("CLUSTER", "MYID")
	n.do("CONFIG", "SET", "dir", dir)
	n.do("CLUSTER", "SAVECONFIG")
	n.stop()
	if got := start(t, dir).do("CLUSTER", "MYID"); got != id {
		t.Errorf("id after the restart: %q, want %q", got, id)
	}
}
