package quirks

import (
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/twin"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// These name invalid addresses that a node accepts and shows.
const (
	PortZero  = twin.PortZero
	NoAddress = twin.NoAddress
)

// ReplicatesWithSlots names a command that crashes Redis: CLUSTER REPLICATE on a replica that owns slots; see docs/generated/findings.md.
const ReplicatesWithSlots = "own-master"

// HazardOf names the first input of a case that must not be sent, or returns "".
//
// Deprecated: use [twin.Judge].
func HazardOf(c *scenario.Case) string { return twin.Judge(c) }

// Hazard names what is invalid about an address that the receiver may adopt from a packet's header or gossip, or returns "".
func (in *Input) Hazard() string {
	s := decode(in)
	if s.header == nil || !s.header.Type.Gossips() || !slices.Contains(readAll, s.rule) {
		return ""
	}
	if s.takesAddress() {
		ip := s.header.IP
		ip[bus.IPLen-1] = 0
		if name := hazardous(s.header.Port, s.header.CPort, ip.String(), true); name != "" {
			return name
		}
	}
	ping, ok := s.body.(*bus.Ping)
	if !ok || !s.mayKnow(s.header.Sender) {
		return ""
	}
	for i := range ping.Gossip {
		g := &ping.Gossip[i]
		knownAndFailing := s.Listed[g.ID] && g.Flags.Any(bus.FlagFail|bus.FlagPFail)
		if g.ID == s.Receiver || g.Flags.Any(bus.FlagNoAddr) || knownAndFailing {
			continue // a known node's address is adopted only if the sender considers it healthy
		}
		if name := hazardous(g.Port, g.CPort, g.IP.String(), false); name != "" {
			return name
		}
	}
	return ""
}

// takesAddress reports whether the receiver may adopt the sender's address from the header. It does for a stranger's MEET, for a known
// node's PING on an inbound link, and when a handshake ends at a known node.
func (s *subject) takesAddress() bool {
	sender := s.header.Sender
	switch {
	case s.header.Type == bus.TypeMeet && !s.Listed[sender] && sender != s.Receiver:
		return true
	case s.Dialled:
		return s.mayKnow(sender) && !s.Listed[sender]
	default:
		return s.header.Type == bus.TypePing && s.mayKnow(sender)
	}
}

func (s *subject) mayKnow(id bus.ID) bool { return id == s.Receiver || s.Met[id] }

// hazardous names what is invalid about an address. If own is set, an empty IP stands for that of the connection.
func hazardous(port, cport uint16, ip string, own bool) string {
	if port == 0 || cport == 0 {
		return PortZero
	}
	if own && ip == "" {
		return ""
	}
	if _, err := netip.ParseAddr(ip); err != nil || len(ip) >= bus.IPLen {
		return NoAddress
	}
	return ""
}
