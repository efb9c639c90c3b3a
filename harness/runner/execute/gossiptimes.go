package execute

import (
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// maxPuppetTime bounds the timestamps that puppets gossip in cases. Nodes pass such timestamps on, so no timestamp up to this bound is checked.
const maxPuppetTime = 1_000_000

// checkTimes compares the timestamps of a gossip section with the clock. Masks hide those timestamps, so nothing else would catch a wrong unit.
func (s *side) checkTimes(ev puppet.Event, now time.Time) error {
	sender, ping := pingOf(ev)
	if ping == nil {
		return nil
	}
	for _, g := range ping.Gossip {
		for _, at := range []uint32{g.PingSent, g.PongReceived} {
			if at <= maxPuppetTime || time.Unix(int64(at), 0).Sub(now).Abs() < 24*time.Hour {
				continue
			}
			for _, name := range s.order {
				if s.names.CurrentID(name) == sender.String() {
					return s.nodes[name].broken("gossip gives a time as %d, which is no second of the Unix time of today", at)
				}
			}
		}
	}
	return nil
}

// pingOf returns the sender and body of a PING, PONG or MEET. The body is nil for anything else.
func pingOf(ev puppet.Event) (bus.ID, *bus.Ping) {
	if ev.Closed || len(ev.Frame) < bus.HeaderLen {
		return bus.ID{}, nil
	}
	pkt, err := guard.Parse(bus.Redis, ev.Frame)
	if err != nil {
		return bus.ID{}, nil
	}
	ping, _ := pkt.Body.(*bus.Ping)
	return pkt.Sender, ping
}
