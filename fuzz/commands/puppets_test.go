//go:build slow

package commands

import (
	"net"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A replica dials its master's client port, so a puppet's must be one that no other server gets.
func TestPuppetsHaveReservedPorts(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	e := unprobedEngine(t, Options{Oracle: redis, Target: redis, Commands: 1, Window: 1})
	portAfter := func(seed uint64) uint16 {
		episodes(t, e, seed)
		port := e.bed.puppets["p"].Addr().Port()
		if port < oracle.PortMin || port > oracle.PortMax {
			t.Fatalf("seed %d: the puppet announces port %d, which nobody has reserved", seed, port)
		}
		return port
	}
	first := portAfter(1)
	if second := portAfter(2); second != first {
		t.Errorf("an episode uses up a pair of ports: %d, then %d", first, second)
	}

	bus := e.bed.puppets["p"].BusAddr()
	e.bed.closePuppets()
	other, err := net.Listen("tcp4", bus.String())
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if portAfter(3) == first {
		t.Errorf("the puppet keeps port %d, although another program listens on its bus port", first)
	}
}
