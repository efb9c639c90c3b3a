package check

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// VotesTooSoon is the cause of a violation of the spacing of votes.
const VotesTooSoon = "a master votes on one failed master twice within two node timeouts"

// request is one candidate's request to one node, and the vote that answered it.
type request struct {
	candidate, voter, voterID string
	epoch                     uint64
	master                    bus.ID
	// known is set if the voter knew that master, and stale if it knew a newer owner of the slots.
	forced, known, stale bool
	// granted is zero while no vote has been seen.
	at, granted time.Time
}

// noteRequest records a request for votes. b.mu is held.
func (b *Bus) noteRequest(ev relay.TraceEvent) *record.Violation {
	p, err := guard.Parse(bus.Redis, ev.Bytes)
	if err != nil {
		return nil //nolint:nilerr // its receiver drops it too
	}
	to := b.node(ev.To)
	r := &request{
		candidate: ev.From, voter: ev.To, epoch: p.CurrentEpoch, master: p.ReplicaOf, at: ev.At,
		forced: p.MFlags.Has(bus.MFlagForceAck), known: to.masters[ev.From] == p.ReplicaOf, stale: to.view.knowsNewerOwner(&p.Header),
	}
	b.requests = append(b.requests, r)
	return b.checkRequestSaved(ev)
}

// checkRequestSaved leaves out the request of a manual failover, which Redis always sends before it saves. b.mu is held.
func (b *Bus) checkRequestSaved(ev relay.TraceEvent) *record.Violation {
	if p, err := guard.Parse(bus.Redis, ev.Bytes); err != nil || p.MFlags.Has(bus.MFlagForceAck) {
		return nil //nolint:nilerr // its receiver drops it too
	}
	return checkSaved(ev.From, b.node(ev.From).dir, ev.Bytes)
}

// AskedBefore reports whether, since a moment, one node's request for votes was delivered before any of another's.
func (b *Bus) AskedBefore(name, other string, since time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	first := slices.IndexFunc(b.requests, func(r *request) bool { return (r.candidate == name || r.candidate == other) && r.at.After(since) })
	return first >= 0 && b.requests[first].candidate == name
}

// knowsNewerOwner reports whether the view has a master with all slots of a request and a higher config epoch. v may be nil.
func (v *View) knowsNewerOwner(h *bus.Header) bool {
	if v == nil || h.Slots.Empty() {
		return false
	}
	for _, line := range v.Lines {
		isNewerMaster := line.Master == "" && line.Epoch > h.ConfigEpoch && line.ID != h.ReplicaOf.String()
		if rest := h.Slots.Minus(&line.Slots); isNewerMaster && rest.Empty() {
			return true
		}
	}
	return false
}

// checkVote checks a vote (cluster_legacy.c:clusterSendFailoverAuthIfNeeded) and records it. b.mu is held.
func (b *Bus) checkVote(ev relay.TraceEvent, packet bus.View) *record.Violation {
	sender, epoch := packet.Sender(), packet.CurrentEpoch()
	id := sender.String()
	violated := func(cause string) *record.Violation {
		return record.Violated(record.Votes, cause, "%s votes for %s in epoch %d", ev.From, ev.To, epoch)
	}
	if !packet.Flags().Any(bus.FlagMaster) || !slices.ContainsFunc(packet.SlotBytes(), func(b byte) bool { return b != 0 }) {
		return violated("a node that serves no slots votes")
	}
	i := slices.IndexFunc(b.requests, func(r *request) bool { return r.candidate == ev.To && r.voter == ev.From && r.epoch == epoch })
	if i < 0 {
		return violated("a master votes in another epoch than that of the request")
	}
	vote := b.requests[i]
	if vote.stale {
		return violated("a master votes for a replica whose slots have a newer owner")
	}
	started := b.node(ev.From).started
	var tooSoon *record.Violation
	for _, old := range b.requests {
		if old.voterID != id {
			continue
		}
		if old.epoch == epoch {
			return violated("a master votes twice in one epoch")
		}
		// Both votes were cast between the earlier request and now. Servers count whole milliseconds.
		first := slices.MinFunc([]time.Time{old.at, vote.at}, time.Time.Compare)
		sameMaster := old.master == vote.master && old.known && vote.known
		if sameMaster && first.After(started) && ev.At.Sub(first)+b.node(ev.From).ahead < 2*b.timeout*9/10 {
			tooSoon = violated(VotesTooSoon).AsPolicy()
		}
	}
	vote.voterID, vote.granted, b.voted[id] = id, ev.At, max(b.voted[id], epoch)
	return tooSoon
}

// Grounds checks that automatic elections were about masters that had failed. It is called at the end of a run, when all FAIL
// messages have been seen.
func (b *Bus) Grounds() *record.Violation {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.requests {
		switch id := r.master.String(); {
		case r.forced:
		case !b.node(r.candidate).failed[id]:
			return record.Violated(record.Votes, "a replica asks for votes although its master has not failed", "%s in epoch %d", r.candidate, r.epoch)
		case r.known && !r.granted.IsZero() && !b.node(r.voter).failed[id]:
			return record.Violated(record.Votes, "a master votes although the candidate's master has not failed",
				"%s votes for %s in epoch %d", r.voter, r.candidate, r.epoch)
		}
	}
	return nil
}

// LastVote returns the highest epoch in which a node is known to have voted.
func (b *Bus) LastVote(id string) uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.voted[id]
}

// maxElectionDelay is the longest time from the start of an attempt to its request: a second, another for each rank, and a margin.
const maxElectionDelay = 3500 * time.Millisecond

// Win checks the votes of a node that has become a master with a config epoch. Redis also counts votes of the previous attempt that
// arrive after the next one has begun and before its request (cluster_legacy.c:clusterProcessPacket).
func (b *Bus) Win(name string, epoch uint64, quorum int) *record.Violation {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.IndexFunc(b.requests, func(r *request) bool { return r.candidate == name && r.epoch == epoch })
	if i < 0 { // it may have the epoch from a collision or a migration by now
		if j := slices.IndexFunc(b.requests, func(r *request) bool { return r.epoch == epoch }); j >= 0 {
			return record.Violated(record.Votes, "a replica takes the epoch of another's election", "%s has epoch %d of %s",
				name, epoch, b.requests[j].candidate)
		}
		return nil
	}
	var previous uint64
	for _, r := range b.requests {
		if r.candidate == name && r.epoch < epoch {
			previous = max(previous, r.epoch)
		}
	}
	votes := 0
	for _, r := range b.requests {
		early := b.requests[i].at.Sub(r.granted)
		late := r.epoch == previous && early > 0 && (b.node(name).skewed || early < maxElectionDelay)
		grantedToWinner := r.candidate == name && !r.granted.IsZero()
		if grantedToWinner && (r.epoch >= epoch || late) {
			votes++
		}
	}
	if votes < quorum {
		return record.Violated(record.Votes, "a replica wins an election without a majority", "%s has %d of %d votes in epoch %d", name, votes, quorum, epoch)
	}
	return nil
}
