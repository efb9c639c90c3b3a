//go:build slow

package embedded

import (
	"strings"
	"testing"
)

// The replica becomes a master that sends only PONGs, which the other node ignores.
func TestClusterIsNotOnlineWhileRolesDiffer(t *testing.T) {
	t.Parallel()
	c := Start(t, 1, 1, "enable-debug-command yes", "cluster-node-timeout 600000")
	send := func(n *node, command string) {
		t.Helper()
		if _, err := n.ask(strings.Fields(command)...); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	send(c.nodes[0], "DEBUG DROP-CLUSTER-PACKET-FILTER 1")
	send(c.nodes[1], "CLUSTER RESET")
	if err := c.checkOnline(); err == nil || !strings.Contains(err.Error(), "another node shows it as a replica") {
		t.Errorf("got %v, want a contradiction", err)
	}
}
