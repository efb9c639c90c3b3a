//go:build slow

package bus

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// turnsUp returns an episode in which q answers at the address of p, with a higher config epoch. Then p sends a PING from its old address, or
// from another.
func turnsUp(o busgen.Options, elsewhere bool) *busgen.Episode {
	const closedPort = 2
	e := onePing()
	if ping := bus.View(e.Ops[1].Frame); elsewhere {
		ping.SetPort(closedPort)
		ping.SetCPort(closedPort)
	}
	h := busgen.Template(busgen.ActorQ)
	h.Type, h.ConfigEpoch = bus.TypePong, 7
	wrongPong := busgen.Op{Link: busgen.Link{Actor: busgen.ActorP, Which: busgen.In}, Frame: (&bus.Packet{Header: h}).Seal().Append(nil)}
	return o.Compose(e.Met, append([]busgen.Op{wrongPong}, e.Ops...))
}

func TestNodeDiffersFromRedisOnlyInAMoveThatIsHeldBack(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	node := oracletest.Bundled(t)
	e := openEngine(t, campaign.Env{Oracle: oracletest.Redis(t), Target: node}, 1)
	ln, compared := e.lanes[0], e.compared(0)
	const wrongIDOnInboundLink = 11307843894965065324 // the seed of an episode in which the sender then moves
	for name, ep := range map[string]*busgen.Episode{
		"a move":                      turnsUp(compared, true),
		"a return to the old address": turnsUp(compared, false),
		"a wrong id on another link":  compared.Episode(wrongIDOnInboundLink),
	} {
		if f, err := ln.run(t.Context(), ep, false); f != nil || err != nil || ln.cut != "" {
			t.Errorf("%s: %+v, %v, cut short %q", name, f, err, ln.cut)
		}
	}
	ln.settle = time.Millisecond // the states never converge
	if f, err := ln.run(t.Context(), turnsUp(busgen.Options{Reference: node.Identity()}, true), false); f == nil || err != nil {
		t.Errorf("the move itself makes no difference (%v)", err)
	}
}
