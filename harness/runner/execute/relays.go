package execute

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// newRelays returns a network of relays, the proxies through which a case cuts or delays bus links. Their traffic is recorded in t.
func newRelays(t *trace, over *transport.TLS) *relay.Net {
	return relay.New(relay.Config{TLS: over, Trace: func(ev relay.TraceEvent) {
		if ev.Fate != relay.Held {
			t.frame(ev.Src.String(), ev.Dst.String(), true, ev.Bytes)
		}
		switch ev.Fate {
		case relay.Held:
			t.note(fmt.Sprintf("relay: a packet from %s to %s is held back", ev.From, ev.To))
		case relay.Refused:
			t.note(fmt.Sprintf("relay: a packet from %s to %s is refused", ev.From, ev.To))
		}
	}})
}

// openRelay puts a relay in front of the bus port of a node that the case cuts or delays, so that every link to the node can be controlled, and makes
// the node announce the relay's port. The address is invalid for any other node.
//
// Invariant: the names table has the relay's address as the node's bus address, because all peers, including puppets, connect to the relay.
func (s *side) openRelay(spec *oracle.NodeSpec) (front netip.AddrPort, err error) {
	if !s.traits.Relayed[spec.Name] {
		return front, nil
	}
	err = s.reservePorts("relay "+spec.Name, func(port *oracle.Port) (err error) {
		front, err = s.relays.Listen(spec.Name, port.Bus())
		return err
	})
	spec.Directives = append(slices.Clone(spec.Directives), [2]string{verb.AnnounceBusPort, strconv.Itoa(int(front.Port()))})
	return front, err
}
