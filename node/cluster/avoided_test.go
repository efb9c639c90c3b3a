package cluster

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// These tests are about bugs of Redis that the core avoids, where no recorded case can show all of it.

func voteOf(c byte, epoch uint64) *bus.Packet {
	return (&bus.Packet{Type: bus.TypeAuthAck, Sender: puppetID(c), CurrentEpoch: epoch}).Seal()
}

func TestVoteForTheLastAttemptDoesNotWinTheNext(t *testing.T) {
	s, m := newReplica(t)
	s.n.set.ReplicaValidityFactor = 0
	s.failMaster(m)
	s.net.until(2000, "the first request", s.asked)
	first := s.n.Election().Asked
	s.net.until(10_000, "the second attempt", func() bool { return s.n.Election().Scheduled })
	s.recv(s.accept(), voteOf('m', first))
	s.net.until(2000, "the second request", s.asked)
	s.net.run(500)
	if !s.n.Replica() {
		t.Fatalf("a vote of epoch %d has won epoch %d", first, s.n.myself.configEpoch)
	}
	s.recv(s.accept(), voteOf('m', first+1))
	if s.n.Replica() {
		t.Error("the vote of the second attempt does not count")
	}
}

func TestWinnerDoesNotVoteInItsEpoch(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s, _ := newReplica(t)
		s.do(Failover{Option: FailoverForce})
		s.net.until(1000, "the request", s.asked)
		won := s.n.Election().Asked
		s.recv(s.accept(), voteOf('m', won))
		if restarts {
			saved, err := nodesconf.Parse(s.saved)
			if err != nil {
				t.Fatal(err)
			}
			s.kill()
			s = &stage{host: s.net.addHost(saved)}
		}
		v, r := s.n.lookup(puppetID('v')), s.know('r')
		s.n.setFlags(r, flagReplica, flagMaster)
		s.n.setMaster(r, v)
		for _, epoch := range []uint64{won, won + 1} {
			request := &bus.Packet{Type: bus.TypeAuthRequest, Sender: r.id, ReplicaOf: v.id, CurrentEpoch: epoch}
			request.MFlags[0] = bus.MFlagForceAck
			s.recv(s.accept(), request.Seal())
			if voted := s.n.lastVoteEpoch == epoch; voted != (epoch > won) {
				t.Errorf("restarts: %t; the winner of epoch %d votes in epoch %d: %t", restarts, won, epoch, voted)
			}
		}
	}
}

// The node has the highest config epoch already, so that taking the slot does not raise it, which Redis would sync.
func TestSetSlotIsSynced(t *testing.T) {
	s := newStage(t)
	p := s.know('p')
	s.n.addSlot(p, 7)
	s.do(BumpEpoch{})
	for _, r := range []SetSlot{
		{Slot: 7, Action: SetSlotImporting, Node: p.id.String()},
		{Slot: 7, Action: SetSlotNode, Node: s.id()},
		{Slot: 7, Action: SetSlotMigrating, Node: p.id.String()},
	} {
		if a, err := s.n.Do(s.net.now, r); err != nil || a.Err() {
			t.Fatalf("%+v: %+v, %v", r, a, err)
		}
		if rd := s.n.Ready(); rd.Persist == nil || !rd.Sync {
			t.Errorf("%+v is not synced", r)
		}
	}
}

// Without a validity factor, the age of its data does not keep a former master out of the elections of its new shard, so it must not announce its offset.
func TestFormerMasterThatMayStandLosesItsOffset(t *testing.T) {
	for _, tc := range []struct {
		factor int
		offset int64
		want   uint64
		leaves bool
	}{
		{factor: 0, offset: 100, want: 0, leaves: true},
		{factor: 0, offset: 0, want: 0},
		{factor: 10, offset: 100, want: 100},
	} {
		s := newStage(t)
		m := s.know('m')
		s.n.set.ReplicaValidityFactor = tc.factor
		s.step(Report{ReplOffset: tc.offset})
		s.reach(m)
		s.wrote, s.data = nil, nil
		s.do(Replicate{Node: m.id.String()})
		if len(s.wrote) == 0 || slices.ContainsFunc(s.wrote, func(p *bus.Packet) bool { return p.Offset != tc.want }) {
			t.Errorf("%+v: it sends %+v", tc, s.wrote)
		}
		if slices.Contains(s.data, DataOp(LeaveShard{})) != tc.leaves {
			t.Errorf("%+v: effects %v", tc, s.data)
		}
	}
}

func TestOnlyAnotherShardCostsTheOffset(t *testing.T) {
	for master, want := range map[byte]uint64{'m': 100, 'v': 0} {
		s, _ := newReplica(t)
		s.reach(s.n.lookup(puppetID('v')))
		s.wrote, s.data = nil, nil
		s.do(Replicate{Node: puppetID(master).String()})
		if len(s.wrote) == 0 || slices.ContainsFunc(s.wrote, func(p *bus.Packet) bool { return p.Offset != want }) {
			t.Errorf("as a replica of %c it sends %+v, want offset %d", master, s.wrote, want)
		}
		if leaves := slices.Contains(s.data, DataOp(LeaveShard{})); leaves != (want == 0) || s.n.dataTooOld() != leaves {
			t.Errorf("as a replica of %c: effects %v, data too old: %t", master, s.data, s.n.dataTooOld())
		}
	}
}
