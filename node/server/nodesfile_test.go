package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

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
	if got := n.do("CLUSTER", "SAVECONFIG"); got != "+OK\r\n" {
		t.Errorf("after the directory was renamed: %q", got)
	}
	if text, err := os.ReadFile(filepath.Join(moved, "nodes.conf")); err != nil || !strings.Contains(string(text), "currentEpoch 7 ") {
		t.Errorf("%q %v", text, err)
	}
	if err := os.RemoveAll(moved); err != nil {
		t.Fatal(err)
	}
	if got := n.do("CLUSTER", "SAVECONFIG"); got != "-ERR error saving the cluster node config: No such file or directory\r\n" {
		t.Errorf("without the directory: %q", got)
	}
	if got := n.do("PING"); got != "+PONG\r\n" {
		t.Errorf("afterwards: %q", got)
	}
}
