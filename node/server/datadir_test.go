//go:build slow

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
	n.await("INFO persistence", "aof_rewrite_in_progress:0")
	n.expect("CONFIG GET dir", now)
	n.do("SET", "c", "3")
	n.stop()
	if _, err := os.Stat(old); err == nil {
		t.Errorf("%s is there again", old)
	}
	for name, want := range map[string]string{"dump.rdb": "REDIS", "node.log": "bye bye", "nodes.conf": "currentEpoch 1", "appendonlydir/appendonly.aof.manifest": "base.rdb"} {
		if !strings.Contains(readFile(t, now, name), want) {
			t.Errorf("%s: no %q", name, want)
		}
	}
	if err := os.Remove(filepath.Join(now, "node.log")); err != nil {
		t.Fatal(err)
	}
	n = start(t, now, "--appendonly", "yes")
	n.equal("DBSIZE", ":3\r\n")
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
	start(t, dir).equal("CLUSTER MYID", id)
}

// nodes.conf is saved in its renamed directory, over the leftovers of a killed process. If it cannot be, CLUSTER SAVECONFIG fails and the
// node keeps running.
func TestSaveConfig(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	dir := filepath.Join(root, "a")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	n := start(t, dir)
	moved := filepath.Join(root, "b")
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		left := filepath.Join(moved, "nodes.conf.tmp-"+itoa(os.Getpid())+"-"+itoa(i))
		if err := os.WriteFile(left, []byte("left behind"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n.do("CLUSTER", "SET-CONFIG-EPOCH", "7")
	n.equal("CLUSTER SAVECONFIG", "+OK\r\n")
	if text, err := os.ReadFile(filepath.Join(moved, "nodes.conf")); err != nil || !strings.Contains(string(text), "currentEpoch 7 ") {
		t.Errorf("%q %v", text, err)
	}
	if err := os.RemoveAll(moved); err != nil {
		t.Fatal(err)
	}
	n.equal("CLUSTER SAVECONFIG", "-ERR error saving the cluster node config: No such file or directory\r\n")
	n.equal("PING", "+PONG\r\n")
}
