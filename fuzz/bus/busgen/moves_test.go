package busgen

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestMoveIsHeldBackOnlyFromAReferenceWithTheBug(t *testing.T) {
	wrongPong, ping := bus.View(headerOnly(ActorQ, bus.TypePong)), bus.View(headerOnly(ActorP, bus.TypePing))
	wrongPong.SetConfigEpoch(7)
	ping.SetPort(deadPort)
	ping.SetCPort(deadPort)
	out := Link{ActorP, Out}
	ops := []Op{{Link: Link{ActorP, In}, Frame: wrongPong}, {Do: DoDial, Link: out}, {Link: out, Frame: ping}}
	for _, tc := range []struct {
		reference string
		solo      bool
		held      uint64
	}{{"redis 8.6.3", false, 1}, {"valkey 9.1.2", false, 1}, {"slotnode 8.6.3", false, 0}, {"redis 8.6.3", true, 0}} {
		e := Options{Reference: oracle.ParseShort(tc.reference), Solo: tc.solo}.Compose([]int{ActorP}, ops)
		if held := e.Held[bugs.EpochOfAnotherNode]; held != tc.held || e.Packets() != 2-tc.held {
			t.Errorf("%+v: %d packets are sent, and %v held back", tc, e.Packets(), e.Held)
		}
	}
}
