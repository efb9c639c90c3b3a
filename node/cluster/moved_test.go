package cluster

import (
	"testing"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestNodeThatHasMovedGetsItsOwnEpochBack(t *testing.T) {
	for cport, want := range map[uint16]uint64{17051: 2, 17050: 7} { // at its old address it is as in Redis
		s := newStage(t)
		p := s.know('b')
		p.configEpoch = 2
		s.recv(s.reach(p), packet('c', func(pkt *bus.Packet, _ *bus.Ping) { pkt.Type, pkt.ConfigEpoch = bus.TypePong, 7 }))
		s.recv(s.accept(), packet('b', func(pkt *bus.Packet, _ *bus.Ping) { pkt.CPort, pkt.ConfigEpoch = cport, 2 }))
		if p.configEpoch != want || p.flags.Any(bus.FlagNoAddr) {
			t.Errorf("at port %d it has the epoch %d and the flags %s, want %d", cport, p.configEpoch, p.flags, want)
		}
	}
}

func TestMasterNeedsAMajorityRightAfterItsStart(t *testing.T) {
	s := newStage(t)
	var masters []*peer
	for i, c := range []byte("bcde") {
		p := s.know(c)
		p.slots, p.numSlots = new(slot.Set), 1
		p.slots.Add(uint16(i))
		masters = append(masters, p)
	}
	suspect := masters[0]
	s.n.setFlags(suspect, bus.FlagPFail, 0)
	for i, reporter := range masters[1:3] {
		s.n.addFailReport(suspect, reporter)
		if s.n.markFailing(suspect); s.n.size != 0 || suspect.failed() != (i == 1) {
			t.Errorf("with %d of 4 masters counted, %d reports and its own: failed is %t", s.n.size, i+1, suspect.failed())
		}
	}
}

func TestGossipGivesALostNodeItsAddress(t *testing.T) {
	s := newStage(t)
	p := s.know('b')
	s.know('d')
	s.recv(s.reach(p), packet('c', func(pkt *bus.Packet, _ *bus.Ping) { pkt.Type = bus.TypePong }))
	for _, want := range []int{0, 17051} { // at first it is as in Redis
		s.recv(s.accept(), packet('d', func(_ *bus.Packet, body *bus.Ping) {
			body.Gossip = []bus.Gossip{{ID: p.id, IP: bus.IPFrom("10.0.0.51"), Port: 7051, CPort: 17051, Flags: flagMaster}}
		}))
		if p.cport != want {
			t.Errorf("its bus port is %d, want %d", p.cport, want)
		}
		p.dataReceived, p.created = s.n.now-s.n.set.NodeTimeout-1, 0
	}
}

// Only a PING, PONG or MEET on a dialed link shows that another node has taken an address.
func TestOtherPacketsWithAWrongIDLeaveTheirEpoch(t *testing.T) {
	s := newStage(t)
	p := s.know('b')
	in := s.accept()
	s.recv(in, packet('b', func(pkt *bus.Packet, _ *bus.Ping) { pkt.ConfigEpoch = 2 }))
	s.recv(in, packet('c', func(pkt *bus.Packet, _ *bus.Ping) { pkt.Type, pkt.ConfigEpoch = bus.TypePong, 7 }))
	s.recv(in, packet('b', func(pkt *bus.Packet, _ *bus.Ping) { pkt.CPort, pkt.ConfigEpoch = 17051, 2 }))
	if p.configEpoch != 7 || p.cport != 17051 {
		t.Errorf("at port %d it has the epoch %d, want 7 as in Redis", p.cport, p.configEpoch)
	}
}
