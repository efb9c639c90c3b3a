package live

import (
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// elections checks the rules of cluster_legacy.c:clusterSendFailoverAuthIfNeeded on the relayed bus. Packets of different links arrive in
// any order, so the checks rely only on cause and effect: the relay sees a request before its receiver does, and a vote after it was cast.
type elections struct {
	mu sync.Mutex
	// timeout is the node timeout. It is zero until it is known.
	timeout  time.Duration
	packets  uint64
	nodes    map[string]*busNode // by name
	requests []*request
	voted    map[string]uint64 // the highest epoch of a vote, by the voter's id
}

// busNode is what the checks know of one node.
type busNode struct {
	started time.Time
	// dir holds its nodes.conf. It is empty if the node is down or its files cannot be read.
	dir  string
	view *view
	// skewed is set once a pause, or a cut or delay of what it sends, has made the relay's times a poor measure of its own.
	skewed bool
	// announced is the highest config epoch that it has sent as a master.
	announced uint64
	// failed has the ids that it may ever have flagged as failed.
	failed map[string]bool
	// masters has the master that each peer named in its last PING or PONG to this node.
	masters map[string]bus.ID
}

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

func newElections() *elections {
	return &elections{nodes: map[string]*busNode{}, voted: map[string]uint64{}}
}

// node returns the state of a node. e.mu is held.
func (e *elections) node(name string) *busNode {
	if e.nodes[name] == nil {
		e.nodes[name] = &busNode{failed: map[string]bool{}, masters: map[string]bus.ID{}}
	}
	return e.nodes[name]
}

// locked runs f with e.mu held.
func (e *elections) locked(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
}

// restarted records that a node has lost its memory. dir is where its files are now, or empty.
func (e *elections) restarted(name, dir string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := e.node(name)
	n.started, n.dir, n.view = time.Now(), dir, nil
}

// skew records that a node was paused, or that what it sends is held back.
func (e *elections) skew(name string) {
	e.locked(func() { e.node(name).skewed = true })
}

// polled records a node's latest view.
func (e *elections) polled(name string, v *view) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := e.node(name)
	n.view = v
	for _, line := range v.lines {
		if slices.Contains(line.Flags, "fail") {
			n.failed[line.Name] = true
		}
	}
}

// observe checks one packet.
func (e *elections) observe(ev relay.TraceEvent) *record.Violation {
	packet := bus.View(ev.Bytes)
	if ev.Fate == relay.Held || !packet.Whole() { // a held packet is traced again when it is released
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.packets++
	from, to := e.node(ev.From), e.node(ev.To)
	switch packet.Type() {
	case bus.TypePing, bus.TypePong:
		to.masters[ev.From] = packet.ReplicaOf()
		if packet.Flags().Any(bus.FlagMaster) && packet.ConfigEpoch() > from.announced {
			from.announced = packet.ConfigEpoch()
			return checkSaved(ev.From, from.dir, packet)
		}
	case bus.TypeFail:
		if body := ev.Bytes[bus.HeaderLen:]; len(body) >= len(bus.ID{}) {
			id := string(body[:len(bus.ID{})])
			from.failed[id], to.failed[id] = true, true
		}
	case bus.TypeAuthRequest:
		p, err := bus.Parse(ev.Bytes)
		if err != nil {
			return nil // its receiver drops it too
		}
		r := &request{
			candidate: ev.From, voter: ev.To, epoch: p.CurrentEpoch, master: p.ReplicaOf, at: ev.At,
			forced: p.MFlags.Has(bus.MFlagForceAck), known: to.masters[ev.From] == p.ReplicaOf, stale: to.view.knowsNewerOwner(&p.Header),
		}
		if e.requests = append(e.requests, r); !r.forced { // Redis sends the request of a manual failover before it saves
			return checkSaved(ev.From, from.dir, packet)
		}
	case bus.TypeAuthAck:
		if v := e.checkVote(ev, packet); v != nil {
			return v
		}
		return checkSaved(ev.From, from.dir, packet)
	}
	return nil
}

// knowsNewerOwner reports whether the view has a master with all slots of a request and a higher config epoch. v may be nil.
func (v *view) knowsNewerOwner(h *bus.Header) bool {
	if v == nil || h.Slots.Empty() {
		return false
	}
	for _, line := range v.lines {
		if rest := h.Slots.Minus(&line.Slots); line.Master == "" && line.Epoch > h.ConfigEpoch && line.Name != h.ReplicaOf.String() && rest.Empty() {
			return true
		}
	}
	return false
}

// checkVote checks a vote and records it. e.mu is held.
func (e *elections) checkVote(ev relay.TraceEvent, packet bus.View) *record.Violation {
	sender, epoch := packet.Sender(), packet.CurrentEpoch()
	id := sender.String()
	violated := func(cause string) *record.Violation {
		return record.Violated(record.Votes, cause, "%s votes for %s in epoch %d", ev.From, ev.To, epoch)
	}
	if !packet.Flags().Any(bus.FlagMaster) || !slices.ContainsFunc(packet.SlotBytes(), func(b byte) bool { return b != 0 }) {
		return violated("a node that serves no slots votes")
	}
	i := slices.IndexFunc(e.requests, func(r *request) bool { return r.candidate == ev.To && r.voter == ev.From && r.epoch == epoch })
	if i < 0 {
		return violated("a master votes in another epoch than that of the request")
	}
	vote := e.requests[i]
	if vote.stale {
		return violated("a master votes for a replica whose slots have a newer owner")
	}
	started := e.node(ev.From).started
	for _, old := range e.requests {
		if old.voterID != id {
			continue
		}
		if old.epoch == epoch {
			return violated("a master votes twice in one epoch")
		}
		// Both votes were cast between the earlier request and now. Servers count whole milliseconds.
		first := slices.MinFunc([]time.Time{old.at, vote.at}, time.Time.Compare)
		if old.master == vote.master && old.known && vote.known && first.After(started) && ev.At.Sub(first) < 2*e.timeout*9/10 {
			return violated("a master votes on one failed master twice within two node timeouts")
		}
	}
	vote.voterID, vote.granted, e.voted[id] = id, ev.At, max(e.voted[id], epoch)
	return nil
}

// checkGrounds checks that automatic elections were about masters that had failed. It is called at the end of a run, when all FAIL
// messages have been seen.
func (e *elections) checkGrounds() *record.Violation {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, r := range e.requests {
		switch id := r.master.String(); {
		case r.forced:
		case !e.node(r.candidate).failed[id]:
			return record.Violated(record.Votes, "a replica asks for votes although its master has not failed", "%s in epoch %d", r.candidate, r.epoch)
		case r.known && !r.granted.IsZero() && !e.node(r.voter).failed[id]:
			return record.Violated(record.Votes, "a master votes although the candidate's master has not failed",
				"%s votes for %s in epoch %d", r.voter, r.candidate, r.epoch)
		}
	}
	return nil
}

// lastVote returns the highest epoch in which a node is known to have voted.
func (e *elections) lastVote(id string) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.voted[id]
}

// maxElectionDelay is the longest time from the start of an attempt to its request: a second, another for each rank, and a margin.
const maxElectionDelay = 3500 * time.Millisecond

// checkWin checks the votes of a node that has become a master with a config epoch. Redis also counts votes of the previous attempt that
// arrive after the next one has begun and before its request (cluster_legacy.c:clusterProcessPacket).
func (e *elections) checkWin(name string, epoch uint64, quorum int) *record.Violation {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.requests, func(r *request) bool { return r.candidate == name && r.epoch == epoch })
	if i < 0 { // it may have the epoch from a collision or a migration by now
		if j := slices.IndexFunc(e.requests, func(r *request) bool { return r.epoch == epoch }); j >= 0 {
			return record.Violated(record.Votes, "a replica takes the epoch of another's election", "%s has epoch %d of %s",
				name, epoch, e.requests[j].candidate)
		}
		return nil
	}
	var previous uint64
	for _, r := range e.requests {
		if r.candidate == name && r.epoch < epoch {
			previous = max(previous, r.epoch)
		}
	}
	votes := 0
	for _, r := range e.requests {
		early := e.requests[i].at.Sub(r.granted)
		late := r.epoch == previous && early > 0 && (e.node(name).skewed || early < maxElectionDelay)
		if r.candidate == name && !r.granted.IsZero() && (r.epoch >= epoch || late) {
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
