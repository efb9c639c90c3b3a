package execute

import (
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A time in milliseconds, truncated to 32 bits, is not a current time in seconds.
func TestGossipTimes(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	id := bus.IDFrom(strings.Repeat("a", bus.IDLen))
	s := &side{names: names.New(), nodes: map[string]*node{}}
	s.nodes["a"], s.order = &node{name: "a"}, []string{"a"}
	s.names.Set("a", names.Identity{ID: id.String()})
	for at, good := range map[uint32]bool{
		0: true, 1: true, uint32(now.Unix()): true, uint32(now.Unix()) - 3600: true,
		uint32(now.UnixMilli()): false, uint32(now.Unix()) + 7*24*3600: false,
	} {
		pkt := bus.Packet{Type: bus.TypePing, Sender: id, Body: &bus.Ping{Gossip: []bus.Gossip{{ID: id, PongReceived: at}}}}
		if err := s.checkTimes(puppet.Event{Frame: pkt.Seal().Append(nil)}, now); (err == nil) != good {
			t.Errorf("pong=%d: %v", at, err)
		}
	}
}
