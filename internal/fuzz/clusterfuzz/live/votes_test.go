package live

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/test/setuptest"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// ballots feeds packets to the checks. The nodes a and b are masters, and c and d are replicas of f.
type ballots struct {
	*elections
	now time.Time
}

func newBallots() *ballots {
	b := &ballots{newElections(), time.Unix(1, 0)}
	b.timeout = time.Second
	return b
}

func idOf(name string) string { return strings.Repeat(name, 40) }

func (b *ballots) send(typ bus.Type, from, to string, epoch uint64) *record.Violation {
	p := &bus.Packet{Header: bus.Header{Type: typ, Sender: bus.IDFrom(idOf(from)), CurrentEpoch: epoch, ConfigEpoch: 1, Flags: bus.FlagMaster}}
	if p.Slots = slot.Full(); from > "b" {
		p.Flags, p.ReplicaOf = bus.FlagReplica, bus.IDFrom(idOf("f"))
	}
	b.now = b.now.Add(time.Millisecond)
	return b.observe(relay.TraceEvent{At: b.now, From: from, To: to, Bytes: p.Seal().Append(nil)})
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
	wantCause(t, b.checkWin("c", 7, 2), "without a majority")
	wantCause(t, b.vote("a", "d", 7), "twice in one epoch")
	wantCause(t, b.vote("a", "d", 8), "within two node timeouts")
	wantCause(t, b.vote("d", "c", 7), "serves no slots")
	wantCause(t, b.send(bus.TypeAuthAck, "b", "c", 6), "another epoch")
	wantCause(t, b.vote("b", "c", 7), "")
	wantCause(t, b.checkWin("c", 7, 2), "")
	wantCause(t, b.checkWin("c", 8, 2), "another's election")

	wantCause(t, b.checkGrounds(), "asks for votes although")
	failed := viewOf("", idOf("f")+" :1@2 master,fail - 0 0 1 connected\n")
	b.polled("c", failed)
	b.polled("d", failed)
	wantCause(t, b.checkGrounds(), "votes although")
	b.polled("a", failed)
	b.polled("b", failed)
	wantCause(t, b.checkGrounds(), "")

	b.now = b.now.Add(2 * time.Second)
	wantCause(t, b.vote("a", "d", 9), "")
	b.polled("b", viewOf("", idOf("c")+" :1@2 master - 0 0 7 connected 0-16383\n"))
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
		b.skew("a") // what delays a voter says nothing about the candidate
		at("long before")
		at("just before")
		at("")
		b.vote("b", "c", 8)
		at("after")
		wantCause(t, b.checkWin("c", 8, 2), want)
	}
}

func TestSavedBeforeSent(t *testing.T) {
	b, dir := newBallots(), t.TempDir()
	text := idOf("a") + " :1@2 myself,master - 0 0 0 connected 0-99\nvars currentEpoch 7 lastVoteEpoch 7\n"
	setuptest.Write(t, filepath.Join(dir, "nodes.conf"), text)
	b.restarted("a", dir)
	wantCause(t, b.vote("a", "c", 7), "")
	wantCause(t, b.vote("a", "c", 8), "a vote is sent before")
	wantCause(t, b.send(bus.TypePong, "a", "c", 8), "a config epoch is sent before")
	wantCause(t, b.send(bus.TypeAuthRequest, "a", "b", 8), "a request for votes is sent before")
}
