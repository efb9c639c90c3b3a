package cluster

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// newReplica is a core that replicates puppet m, the owner of all slots; puppets v and w are
// masters that own none.
func newReplica(t *testing.T) (s *stage, m *peer) {
	s = newStage(t)
	m = s.know('m')
	s.know('v')
	for i := range slot.Count {
		s.n.addSlot(m, uint16(i))
	}
	m.configEpoch, s.n.currentEpoch = 3, 3
	s.do(Replicate{Node: m.id.String()})
	s.net.run(3000)
	s.n.updateState()
	s.n.set.RequireFullCoverage = false
	s.step(Report{ReplOffset: 100, MasterLinkUp: true, MasterSeen: s.net.now})
	s.reach(m)
	s.logged()
	return s, m
}

// asked reports whether votes were asked for since the last call.
func (s *stage) asked() bool {
	asked := slices.ContainsFunc(s.wrote, func(p *bus.Packet) bool { return p.Type == bus.TypeAuthRequest })
	if asked {
		s.wrote = nil
	}
	return asked
}

func (s *stage) failMaster(m *peer) {
	s.n.setFlags(m, bus.FlagFail, 0)
	m.failTime = s.net.now - 60_000
	s.wrote = nil
}

func TestElection(t *testing.T) {
	s, m := newReplica(t)
	s.failMaster(m)
	s.step(Tick{})
	if log := s.logged(); !strings.Contains(log, "Start of election delayed for") || !strings.Contains(log, "(rank #0, offset 100)") {
		t.Fatalf("log:\n%s", log)
	}
	s.net.run(490)
	if s.asked() {
		t.Fatal("votes asked for before 500 ms")
	}
	s.net.run(700)
	if !s.asked() || s.n.currentEpoch != 4 || !strings.Contains(string(s.saved), "currentEpoch 4") {
		t.Fatalf("no votes asked for after 1190 ms, or epoch %d not saved", s.n.currentEpoch)
	}
	ack := &bus.Packet{Type: bus.TypeAuthAck, Sender: puppetID('v'), CurrentEpoch: 4}
	s.recv(s.accept(), ack.Seal()) // v owns nothing: no vote
	if s.n.myself.isMaster() {
		t.Fatal("a master without slots voted")
	}
	s.n.delSlot(0)
	s.n.addSlot(s.n.lookup(puppetID('v')), 0)
	s.n.updateState() // two masters: two votes are needed
	s.recv(s.accept(), ack.Seal())
	if s.n.myself.isMaster() {
		t.Fatal("one vote of two masters is no majority")
	}
	stale := *ack
	stale.CurrentEpoch = 3
	s.n.currentEpoch = 4
	s.recv(s.accept(), stale.Seal())
	if s.n.myself.isMaster() {
		t.Fatal("a vote of an older epoch counted")
	}
	s.recv(s.accept(), ack.Seal())
	if !s.n.myself.isMaster() || s.n.myself.configEpoch != 4 || s.n.myself.numSlots != slot.Count-1 {
		t.Fatalf("after the votes:\n%s", s.nodes())
	}
	if _, ok := s.data[len(s.data)-1].(DropShardChannels); !ok {
		t.Errorf("data operations: %v", s.data)
	}
}

func TestElectionIsNotTried(t *testing.T) {
	for _, c := range []struct {
		name string
		edit func(s *stage, m *peer)
		log  string
	}{
		{"master up", func(s *stage, m *peer) { s.n.setFlags(m, 0, bus.FlagFail) }, ""},
		{"master without slots", func(s *stage, m *peer) { s.n.delSlots(m) }, ""},
		{"not allowed", func(s *stage, _ *peer) { s.n.set.ReplicaNoFailover = true }, ""},
		{
			"old data", func(s *stage, _ *peer) { s.n.report.MasterSeen -= 10_000 + 11*1000 + 2000 },
			"Disconnected from master for longer than allowed.",
		},
	} {
		s, m := newReplica(t)
		s.failMaster(m)
		c.edit(s, m)
		s.net.run(1300)
		log := s.logged()
		if s.asked() || strings.Contains(log, "Start of election") || !strings.Contains(log, c.log) {
			t.Errorf("%s: log:\n%s", c.name, log)
		}
	}
}

func TestRankAddsDelay(t *testing.T) {
	s, m := newReplica(t)
	r := s.know('r')
	s.n.setFlags(r, flagReplica, ^bus.NodeFlags(0))
	r.master = m
	s.n.addReplica(m, r)
	s.failMaster(m)
	s.step(Tick{})
	r.replOffset = 200 // it turns out to have more data
	s.net.run(200)
	if log := s.logged(); !strings.Contains(log, "Replica rank updated to #1, added 1000 milliseconds of delay.") {
		t.Fatalf("log:\n%s", log)
	}
	s.net.run(1200)
	if s.asked() {
		t.Fatal("votes asked for before 1500 ms")
	}
	s.net.run(800)
	if !s.asked() {
		t.Fatal("no votes asked for")
	}
}

func TestElectionExpiresAndIsRetried(t *testing.T) {
	s, m := newReplica(t)
	s.failMaster(m)
	s.net.run(1300)
	if !s.asked() {
		t.Fatal("no votes asked for")
	}
	s.net.run(2500)
	if log := s.logged(); !strings.Contains(log, "Failover attempt expired.") || !strings.Contains(log, "Needed quorum: 1.") {
		t.Errorf("log:\n%s", log)
	}
	first := s.n.currentEpoch
	s.net.run(3500)
	if !s.asked() || s.n.currentEpoch <= first {
		t.Error("no second attempt in a new epoch")
	}
}

// A replica that waits for data has nothing to do meanwhile: a driver that performs effects
// until there are none must come to an end.
func TestManualFailoverWaitsWithoutWork(t *testing.T) {
	s, m := newReplica(t)
	s.do(Failover{})
	s.recv(s.accept(), packet('m', func(p *bus.Packet, _ *bus.Ping) {
		p.MFlags[0] |= bus.MFlagPaused
		p.Offset, p.ConfigEpoch, p.Slots = 170, 3, *m.owned()
	}))
	if s.n.manual.masterOffset != 170 {
		t.Fatalf("the master's offset is %d, want 170", s.n.manual.masterOffset)
	}
	if s.n.HasReady() || s.asked() {
		t.Fatal("there is something to do before the data has come")
	}
	s.step(Report{ReplOffset: 170, MasterLinkUp: true, MasterSeen: s.net.now})
	for s.n.HasReady() {
		s.perform()
	}
	if !s.asked() {
		t.Error("no votes asked for although all was read")
	}
}

// A manual failover requests votes from deferred work. The epoch must still be durable before the request is sent.
func TestManualFailoverSavesBeforeItAsks(t *testing.T) {
	s, _ := newReplica(t)
	if _, err := s.n.Do(s.net.now, Failover{Option: FailoverForce}); err != nil {
		t.Fatal(err)
	}
	asked := false
	for range 3 {
		mustStep(t, s.n, s.net.now, Tick{})
		for s.n.HasReady() {
			rd := s.n.Ready()
			if err := checkReady(s.n, &rd); err != nil {
				t.Fatal(err)
			}
			for _, snd := range rd.Send {
				asked = asked || frameType(snd.Frame) == bus.TypeAuthRequest
			}
		}
	}
	if !asked {
		t.Error("no votes asked for")
	}
}
