package check

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Bus checks the packets that the relays pass on. Packets of different links arrive in any order, so the checks rely on cause and effect:
// the relay sees a request before its receiver does, and a vote after it was cast.
type Bus struct {
	clock clock.Time

	mu sync.Mutex
	// timeout is the node timeout, and quorum the least number of masters that can be a majority. Both are zero until they are known.
	timeout  time.Duration
	quorum   int
	packets  uint64
	nodes    map[string]*busNode // by name
	requests []*request
	voted    map[string]uint64 // the highest epoch of a vote, by the voter's id
	// displaced has the ids at whose address another id may have answered.
	displaced map[string]bool
}

// busNode is what the checks know of one node.
type busNode struct {
	started time.Time
	// dir holds its nodes.conf. It is empty if the node is down or its files cannot be read.
	dir  string
	view *View
	// skewed is set once a pause, or a cut or delay of what it sends, has made the relay's times a poor measure of the node's own timing.
	skewed bool
	// ahead is how far its clock has jumped.
	ahead time.Duration
	// wasReset is set once it has forgotten the other nodes, and so may count fewer masters.
	wasReset bool
	// announced is the highest config epoch that it has sent as a master.
	announced uint64
	// failed has the ids that it may ever have flagged as failed.
	failed map[string]bool
	// masters has the master that each peer named in its last PING or PONG to this node.
	masters map[string]bus.ID
	// reports has the time of the last failure report that it has received, by the suspect and then by the reporting master.
	reports map[bus.ID]map[string]time.Time
	// outdated has the series of packets in which it claims slots that their receiver knows to have a newer owner, by receiver.
	outdated map[string]series
}

// NewBus returns the checks of a bus that has carried nothing yet.
func NewBus(t clock.Time) *Bus {
	return &Bus{clock: t, nodes: map[string]*busNode{}, voted: map[string]uint64{}, displaced: map[string]bool{}}
}

// Configure sets the node timeout, and the number of masters that every node knows of.
func (b *Bus) Configure(timeout time.Duration, masters int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.timeout, b.quorum = timeout, (masters-1)/2+1 // a node may count one master less during a failover
}

// node returns the state of a node. b.mu is held.
func (b *Bus) node(name string) *busNode {
	if b.nodes[name] == nil {
		b.nodes[name] = &busNode{
			failed: map[string]bool{}, masters: map[string]bus.ID{}, reports: map[bus.ID]map[string]time.Time{}, outdated: map[string]series{},
		}
	}
	return b.nodes[name]
}

// Restarted records that a node has stopped or restarted, and lost its in-memory state. dir is where its files are now, or empty.
func (b *Bus) Restarted(name, dir string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.node(name)
	n.started, n.dir, n.view = b.clock.Now(), dir, nil
	clear(n.outdated)
}

// Skew records that a node was paused, or that what it sends is held back.
func (b *Bus) Skew(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.node(name).skewed = true
}

// Jump records that a node's clock has jumped ahead.
func (b *Bus) Jump(name string, by time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.node(name).ahead += by
}

// Reset records that a node with an id has got CLUSTER RESET.
func (b *Bus) Reset(name, id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.node(name).wasReset, b.displaced[id] = true, true
}

// Displaced records that another node may answer at the address of an id.
func (b *Bus) Displaced(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.displaced[id] = true
}

// Polled records a node's latest view.
func (b *Bus) Polled(name string, v *View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.node(name)
	n.view = v
	for _, line := range v.Lines {
		if line.Has("fail") {
			n.failed[line.ID] = true
		}
	}
}

// isDecision reports whether a packet is the result of a decision whose grounds can be checked.
func isDecision(packet bus.View) bool {
	return packet.Type() == bus.TypeFail || packet.Type() == bus.TypeAuthAck
}

// Sent checks a packet at the very moment when it is sent, which only virtual time can observe. A decision is checked then, and not when it is
// delivered: its sender's files and reports are still as they were, and it may never arrive.
func (b *Bus) Sent(ev relay.TraceEvent, punctual bool) *record.Violation {
	packet := bus.View(ev.Bytes)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case !packet.Whole():
	case isDecision(packet):
		return b.check(ev, punctual)
	case packet.Type() == bus.TypeAuthRequest:
		return b.checkRequestSaved(ev)
	}
	return nil
}

// Observe checks a packet that is delivered. punctual says that nothing has lately delayed the two nodes or the links between them.
func (b *Bus) Observe(ev relay.TraceEvent, punctual bool) *record.Violation {
	packet := bus.View(ev.Bytes)
	if ev.Fate == relay.Held || !packet.Whole() { // a held packet is traced again when it is released
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.packets++
	if b.clock.IsVirtual() && isDecision(packet) {
		return nil
	}
	return b.check(ev, punctual)
}

// Tapped checks the header of a packet that was delivered as soon as it was sent. Without gossip and views, that leaves the rules of votes and of
// saved epochs. quorum is the majority of the masters.
func (b *Bus) Tapped(ev relay.TraceEvent, quorum int) *record.Violation {
	packet := bus.View(ev.Bytes)
	b.mu.Lock()
	asked := func(r *request) bool { return r.candidate == ev.From && r.epoch == packet.ConfigEpoch() }
	wins := packet.Flags().Any(bus.FlagMaster) && packet.ConfigEpoch() > b.node(ev.From).announced && slices.ContainsFunc(b.requests, asked)
	v := b.check(ev, false)
	b.mu.Unlock()
	if v == nil && wins {
		return b.Win(ev.From, packet.ConfigEpoch(), quorum)
	}
	return v
}

// check applies the rules for a packet's type. b.mu is held.
func (b *Bus) check(ev relay.TraceEvent, punctual bool) *record.Violation {
	packet := bus.View(ev.Bytes)
	from, to := b.node(ev.From), b.node(ev.To)
	switch packet.Type() {
	case bus.TypeMeet:
		to.noteReports(ev)
	case bus.TypePing, bus.TypePong:
		to.masters[ev.From] = packet.ReplicaOf()
		to.noteReports(ev)
		if packet.Flags().Any(bus.FlagMaster) && packet.ConfigEpoch() > from.announced {
			from.announced = packet.ConfigEpoch()
			return checkSaved(ev.From, from.dir, packet)
		}
		return b.checkClaim(ev, punctual)
	case bus.TypeFail:
		if body := ev.Bytes[bus.HeaderLen:]; len(body) >= len(bus.ID{}) {
			id := string(body[:len(bus.ID{})])
			from.failed[id], to.failed[id] = true, true
			return b.checkQuorum(ev, bus.ID(body), punctual)
		}
	case bus.TypeAuthRequest:
		return b.noteRequest(ev)
	case bus.TypeAuthAck:
		wrong := b.checkVote(ev, packet)
		if wrong != nil && !wrong.Policy {
			return wrong
		}
		return cmp.Or(checkSaved(ev.From, from.dir, packet), wrong)
	}
	return nil
}

// Inspected returns the number of packets that were checked.
func (b *Bus) Inspected() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.packets
}
