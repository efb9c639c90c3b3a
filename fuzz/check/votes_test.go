package check

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// ballots feeds packets to the checks. The nodes a and b are masters, and c and d are replicas of f.
type ballots struct {
	*Bus
	now time.Time
}

func newBallots() *ballots {
	b := &ballots{NewBus(clock.Time{}), time.Unix(1, 0)}
	b.Configure(time.Second, 3)
	return b
}

func idOf(name string) string { return strings.Repeat(name, 40) }

func (b *ballots) send(typ bus.Type, from, to string, epoch uint64) *record.Violation {
	p := &bus.Packet{Type: typ, Sender: bus.IDFrom(idOf(from)), CurrentEpoch: epoch, ConfigEpoch: 1, Flags: bus.FlagMaster}
	if p.Slots = slot.Full(); from > "b" {
		p.Flags, p.ReplicaOf = bus.FlagReplica, bus.IDFrom(idOf("f"))
	}
	b.now = b.now.Add(time.Millisecond)
	return b.Observe(relay.TraceEvent{At: b.now, From: from, To: to, Bytes: p.Seal().Append(nil)}, true)
}

// vote sends a candidate's PING and request, and the answer.
func (b *ballots) vote(voter, candidate string, epoch uint64) *record.Violation {
	b.send(bus.TypePing, candidate, voter, epoch)
	b.send(bus.TypeAuthRequest, candidate, voter, epoch)
	return b.send(bus.TypeAuthAck, voter, candidate, epoch)
}

func TestVotes(t *testing.T) {
	b := newBallots()
	wantCause(t, b.vote("a", "c", 7), "")
	wantCause(t, b.Win("c", 7, 2), "without a majority")
	wantCause(t, b.vote("a", "d", 7), "twice in one epoch")
	wantCause(t, b.vote("a", "d", 8), "within two node timeouts")
	wantCause(t, b.vote("d", "c", 7), "serves no slots")
	wantCause(t, b.send(bus.TypeAuthAck, "b", "c", 6), "another epoch")
	wantCause(t, b.vote("b", "c", 7), "")
	wantCause(t, b.Win("c", 7, 2), "")
	wantCause(t, b.Win("c", 8, 2), "another's election")

	wantCause(t, b.Grounds(), "asks for votes although")
	failed := viewOf("", idOf("f")+" :1@2 master,fail - 0 0 1 connected\n")
	b.Polled("c", failed)
	b.Polled("d", failed)
	wantCause(t, b.Grounds(), "votes although")
	b.Polled("a", failed)
	b.Polled("b", failed)
	wantCause(t, b.Grounds(), "")

	b.now = b.now.Add(2 * time.Second)
	wantCause(t, b.vote("a", "d", 9), "")
	b.Polled("b", viewOf("", idOf("c")+" :1@2 master - 0 0 7 connected 0-16383\n"))
	wantCause(t, b.vote("b", "d", 9), "newer owner")
}

func TestVotesOfThePreviousAttempt(t *testing.T) {
	for arrives, want := range map[string]string{"long before": "without a majority", "just before": "", "after": "without a majority"} {
		b := newBallots()
		b.send(bus.TypeAuthRequest, "c", "a", 7)
		at := func(when string) {
			if b.now = b.now.Add(maxElectionDelay * 2 / 3); when == arrives {
				b.send(bus.TypeAuthAck, "a", "c", 7)
			}
		}
		b.Skew("a") // what delays a voter says nothing about the candidate
		at("long before")
		at("just before")
		at("")
		b.vote("b", "c", 8)
		at("after")
		wantCause(t, b.Win("c", 8, 2), want)
	}
}

func TestSavedBeforeSent(t *testing.T) {
	b, dir := newBallots(), t.TempDir()
	text := idOf("a") + " :1@2 myself,master - 0 0 0 connected 0-99\nvars currentEpoch 7 lastVoteEpoch 7\n"
	setuptest.Write(t, filepath.Join(dir, "nodes.conf"), text)
	b.Restarted("a", dir)
	wantCause(t, b.vote("a", "c", 7), "")
	wantCause(t, b.vote("a", "c", 8), "a vote is sent before")
	wantCause(t, b.send(bus.TypePong, "a", "c", 8), "a config epoch is sent before")
	wantCause(t, b.send(bus.TypeAuthRequest, "a", "b", 8), "a request for votes is sent before")
}

// sendPacket passes a packet of a master to the checks, some time after the last one.
func (b *ballots) sendPacket(after time.Duration, from, to string, p *bus.Packet, punctual bool) *record.Violation {
	p.Sender, p.Flags = bus.IDFrom(idOf(from)), cmp.Or(p.Flags, bus.FlagMaster)
	b.now = b.now.Add(after)
	return b.Observe(relay.TraceEvent{At: b.now, From: from, To: to, Bytes: p.Seal().Append(nil)}, punctual)
}

func TestFailNeedsCurrentReports(t *testing.T) {
	suspect := bus.IDFrom(idOf("f"))
	for _, c := range []struct {
		reporter, suspect bus.NodeFlags
		age               time.Duration
		punctual          bool
		want              string
	}{
		{bus.FlagMaster, bus.FlagPFail, 2 * time.Second, true, ""},
		{bus.FlagMaster, bus.FlagPFail, 5 * time.Second, true, "without a majority"},
		{bus.FlagMaster, bus.FlagPFail, 5 * time.Second, false, ""},
		{bus.FlagMaster, 0, 0, false, "without a majority"},
		{bus.FlagReplica, bus.FlagPFail, 0, true, "without a majority"},
	} {
		b := newBallots()
		gossip := &bus.Ping{Gossip: []bus.Gossip{{ID: suspect, Flags: c.suspect}}}
		b.sendPacket(0, "b", "a", &bus.Packet{Type: bus.TypePing, Flags: c.reporter, Body: gossip}, true)
		fail := &bus.Packet{Type: bus.TypeFail, Body: &bus.Fail{About: suspect}}
		wantCause(t, b.sendPacket(c.age, "a", "b", fail, c.punctual), c.want)
	}
}

func TestReplacedMasterGivesUp(t *testing.T) {
	for punctual, want := range map[bool]string{true: "keeps its slots", false: ""} {
		b := newBallots()
		b.Polled("b", viewOf("", idOf("a")+" :1@2 master - 0 0 0 connected\n"+idOf("c")+" :3@4 master - 0 0 7 connected 0-16383\n"))
		ping := &bus.Packet{Type: bus.TypePing, Slots: slot.Full(), Body: &bus.Ping{}}
		for range maxOutdatedPackets {
			wantCause(t, b.sendPacket(300*time.Millisecond, "a", "b", ping, punctual), "")
		}
		wantCause(t, b.sendPacket(0, "a", "b", ping, punctual), want)
	}
}

// fail sends a FAIL about a node, for which nobody has sent a report.
func (b *ballots) fail(from, suspect string) *record.Violation {
	p := &bus.Packet{Type: bus.TypeFail, Sender: bus.IDFrom(idOf(from)), Flags: bus.FlagMaster, Body: &bus.Fail{About: bus.IDFrom(idOf(suspect))}}
	return b.Sent(relay.TraceEvent{At: b.now, From: from, To: "c", Bytes: p.Seal().Append(nil)}, true)
}

// The majority for a FAIL is not checked for a node whose address another may have, nor for a sender that was reset. It is for all others.
func TestFailWithoutAMajority(t *testing.T) {
	b := newBallots()
	b.Displaced(idOf("e"))
	b.Reset("b", idOf("b"))
	wantCause(t, b.fail("a", "e"), "")
	wantCause(t, b.fail("a", "b"), "")
	wantCause(t, b.fail("b", "f"), "")
	wantCause(t, b.fail("a", "f"), "without a majority")
}

func TestVotesAreSpacedByTheVotersClock(t *testing.T) {
	for jump, want := range map[time.Duration]string{time.Second: VotesTooSoon, 2 * time.Second: ""} {
		b := newBallots()
		wantCause(t, b.vote("a", "c", 7), "")
		b.Jump("a", jump)
		wantCause(t, b.vote("a", "d", 8), want)
	}
}
