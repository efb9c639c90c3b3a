package live

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/internal/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// elections follows the votes on the relayed bus. Packets of different links arrive in any order, so no check depends on their order.
type elections struct {
	mu      sync.Mutex
	packets uint64
	votes   map[ballot]string   // the candidate that got each vote
	voted   map[string]uint64   // the highest epoch of a vote, by the voter's id
	asked   map[string][]uint64 // the epochs in which each candidate asked for votes, sorted
}

// ballot is a voter's id and an epoch.
type ballot struct {
	voter string
	epoch uint64
}

func newElections() *elections {
	return &elections{votes: map[ballot]string{}, voted: map[string]uint64{}, asked: map[string][]uint64{}}
}

// observe checks one packet.
func (e *elections) observe(ev relay.TraceEvent) *record.Violation {
	packet := bus.View(ev.Bytes)
	if ev.Fate == relay.Held || !packet.Whole() { // a held packet is traced again when it gets on
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.packets++
	epoch := packet.CurrentEpoch()
	switch packet.Type() {
	case bus.TypeAuthRequest:
		if i, found := slices.BinarySearch(e.asked[ev.From], epoch); !found {
			e.asked[ev.From] = slices.Insert(e.asked[ev.From], i, epoch)
		}
	case bus.TypeAuthAck:
		id := packet.Sender()
		vote := ballot{id.String(), epoch}
		if first, twice := e.votes[vote]; twice {
			return record.Violated(record.Votes, "a master votes twice in one epoch", "%s votes for %s and %s in epoch %d", ev.From, first, ev.To, epoch)
		}
		if !packet.Flags().Any(bus.FlagMaster) || !slices.ContainsFunc(packet.SlotBytes(), func(b byte) bool { return b != 0 }) {
			return record.Violated(record.Votes, "a node that serves no slots votes", "%s votes for %s in epoch %d", ev.From, ev.To, epoch)
		}
		e.votes[vote], e.voted[vote.voter] = ev.To, max(e.voted[vote.voter], epoch)
	}
	return nil
}

// lastVote returns the highest epoch in which a node is known to have voted.
func (e *elections) lastVote(id string) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.voted[id]
}

// checkWin checks the votes of a node that has become a master with a config epoch. Redis also counts votes that arrive late from the
// candidate's previous attempt, and votes of a later epoch (cluster_legacy.c:clusterProcessPacket).
func (e *elections) checkWin(name string, epoch uint64, quorum int) *record.Violation {
	e.mu.Lock()
	defer e.mu.Unlock()
	i, found := slices.BinarySearch(e.asked[name], epoch)
	if !found { // it has the epoch from a collision or a migration by now
		return nil
	}
	since, votes := e.asked[name][max(i-1, 0)], 0
	for vote, candidate := range e.votes {
		if candidate == name && vote.epoch >= since {
			votes++
		}
	}
	if votes < quorum {
		return record.Violated(record.Votes, "a replica wins an election without a majority", "%s has %d of %d votes in epoch %d", name, votes, quorum, epoch)
	}
	return nil
}

func (e *elections) inspected() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.packets
}
