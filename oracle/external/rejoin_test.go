//go:build slow

package external_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A reused server serves its slots as soon as a new one would, and gets its node timeout back. If the cluster relapses, it is not sped up.
func TestRejoin(t *testing.T) {
	t.Parallel()
	real := oracletest.Redis(t)
	var addrs []netip.AddrPort
	up := func(a netip.AddrPort) bool {
		return strings.Contains(fmt.Sprint(do(t, a, "CLUSTER", "INFO")), "cluster_state:ok")
	}
	for _, name := range []string{"a", "b"} { // they have been up before
		a := oracletest.Start(t, real, oracle.NodeSpec{Name: name}).Addr()
		do(t, a, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
		for end := time.Now().Add(30 * time.Second); !up(a); {
			if time.Now().After(end) {
				t.Fatal("no cluster")
			}
		}
		do(t, a, "CLUSTER", "RESET") // or it would be refused
		addrs = append(addrs, a)
	}
	d, err := external.Open(t.Context(), addrs)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	timeout := [][2]string{{"cluster-node-timeout", "15000"}}
	var nodes []oracle.Node
	for _, relapses := range []bool{true, false} {
		n := oracletest.Start(t, d, oracle.NodeSpec{Name: "n", Directives: timeout, Relapses: relapses})
		do(t, n.Addr(), "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
		nodes = append(nodes, n)
	}
	slow, quick := nodes[0], nodes[1]
	for end := time.Now().Add(30 * time.Second); !up(quick.Addr()); {
		if up(slow.Addr()) || time.Now().After(end) {
			t.Fatal("it is not up before the one that takes its own time")
		}
	}
	if err := quick.Stop(); err != nil { // whatever was still to be asked has been
		t.Fatal(err)
	}
	if got := fmt.Sprint(do(t, quick.Addr(), "CONFIG", "GET", "cluster-node-timeout")); got != "[cluster-node-timeout 15000]" {
		t.Errorf("its timeout is %s", got)
	}
}
