//go:build slow

package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// A running Redis passes after a case has made it a replica or would have locked slotdiff out. Once it is part of a cluster, it is refused and unharmed.
func TestRunningRedis(t *testing.T) {
	t.Parallel()
	a := oracletest.Start(t, oracletest.Redis(t), oracle.NodeSpec{Name: "a"}).Addr()
	dir := t.TempDir()
	run := func(name string, code int, want string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "slotdiff", append(strings.Fields(name), "--oracle", "recorded", "--target", "addr:"+a.String())...)
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "XDG_STATE_HOME="+dir)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", name, cmd.ProcessState.ExitCode(), code, want, out)
		}
	}
	run("run cluster/on_a_replica client/restricted_default_user", 0, "2 cases: 1 same, 1 not compared")
	run("run cluster/keyslot", 0, ": 1 same")

	c := probe.Client(a)
	defer c.Close()
	if err := c.ClusterAddSlots(t.Context(), 1).Err(); err != nil {
		t.Fatal(err)
	}
	before := c.ClusterNodes(t.Context()).Val()
	run("run cluster/keyslot", 3, "it owns slots")
	if after := c.ClusterNodes(t.Context()).Val(); after != before {
		t.Errorf("the server was %s and is %s", before, after)
	}
}
