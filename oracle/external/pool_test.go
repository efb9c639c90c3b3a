//go:build slow

package external_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestPool(t *testing.T) {
	pool := external.NewPool(oracletest.Redis(t))
	t.Cleanup(func() { pool.Close() })
	start := func(directives ...[2]string) oracle.Node {
		return oracletest.Start(t, pool, oracle.NodeSpec{Name: "a", Directives: directives})
	}
	check := func(n oracle.Node, want string, command ...any) {
		t.Helper()
		if got := fmt.Sprint(do(t, n.Addr(), command...)); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", command, got, want)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	first := start([2]string{"cluster-node-timeout", "4321"})
	check(first, "4321", "CONFIG", "GET", "cluster-node-timeout")
	check(first, "OK", "CLUSTER", "ADDSLOTS", 1)
	must(first.Stop())

	immutable := start([2]string{"tcp-backlog", "77"})
	check(immutable, "77", "CONFIG", "GET", "tcp-backlog")

	second := start()
	if second.Addr() != first.Addr() {
		t.Fatal("the idle server was not reused")
	}
	check(second, "15000", "CONFIG", "GET", "cluster-node-timeout")
	check(second, "cluster_slots_assigned:0", "CLUSTER", "INFO")
	if log := second.Log(); strings.Contains(log, "Ready to accept") {
		t.Errorf("the log has lines of the earlier node:\n%s", log)
	}

	must(second.Kill())
	must(second.Stop())
	check(start(), "PONG", "PING")
}
