package sim

import (
	"fmt"
	"math/bits"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Invariant names a property that must hold in every run.
type Invariant string

// These are the invariants.
const (
	OneOwner     Invariant = "one-owner"     // two masters that a majority elected never claim one slot at one config epoch
	OneWinner    Invariant = "one-winner"    // no two nodes win elections of the same epoch
	EpochsRise   Invariant = "epochs-rise"   // a node's epochs never decrease; after a restart, not below what it has promised
	OneVote      Invariant = "one-vote"      // a master votes once in an epoch, even across a restart
	PersistFirst Invariant = "persist-first" // votes, requests for votes and new claims are durable before they are sent
	Quorum       Invariant = "quorum"        // the winner of an election has votes from a majority of distinct masters
	Converges    Invariant = "converges"     // after the faults, all views agree in time
	Switches     Invariant = "switches"      // a manual failover in a healthy cluster succeeds
	Restarts     Invariant = "restarts"      // a node starts from what it wrote
	KeepsKeys    Invariant = "keeps-keys"    // an atomic slot migration neither loses nor repeats an acknowledged write
	NoPanic      Invariant = "no-panic"      // the core does not crash
)

// Broken is the violation of an invariant.
type Broken struct {
	Invariant Invariant
	At        int64  // virtual milliseconds
	Event     int    // the index of the event during or before which it happened
	Host      string // empty if no single host is to blame
	Detail    string
}

// Error begins with the invariant.
func (b *Broken) Error() string {
	where := ""
	if b.Host != "" {
		where = " at " + b.Host
	}
	return fmt.Sprintf("%s: %d ms%s: %s", b.Invariant, b.At, where, b.Detail)
}

// Cause returns the invariant and the detail without numbers. Runs that fail for the same reason have the same cause.
func (b *Broken) Cause() string {
	out := []byte(b.Invariant + " ")
	for _, c := range []byte(b.Detail) {
		switch {
		case c < '0' || c > '9':
			out = append(out, c)
		case out[len(out)-1] != '#':
			out = append(out, '#')
		}
	}
	return string(out)
}

// violate records the first violation, which ends the run.
func (s *Sim) violate(inv Invariant, h *host, format string, args ...any) {
	if s.broken != nil {
		return
	}
	s.broken = &Broken{Invariant: inv, At: s.now, Detail: fmt.Sprintf(format, args...)}
	if h != nil {
		s.broken.Host = h.name()
	}
	s.tracef("%d broken %v\n", s.now, s.broken)
}

// nodeHistory is what was observed of one node id. A hard reset gives a host a new one.
type nodeHistory struct {
	id        bus.ID
	ident     int // its index among all nodes that have ever existed
	current   uint64
	config    uint64
	vote      uint64
	master    bool
	owned     slot.Set
	changes   uint64 // cluster.Node.SlotChanges when owned was read
	voted     uint64 // the highest epoch in which it has ever sent a vote
	requested uint64 // the highest epoch in which it has ever asked for votes
	claimed   uint64 // the highest config epoch at which it has ever sent a frame as a master
	checked   uint64 // config epochs up to this are known to be durable
}

// ledger is what was observed of all nodes.
type ledger struct {
	names     []string             // the host of each node, by nodeHistory.ident
	votes     map[ballot]int       // whom a node voted for
	voters    map[ballot]*electors // who voted for a node
	winners   map[uint64]int       // who won the election of an epoch
	claims    map[uint64][]claim   // by config epoch
	unelected map[ballot]bool      // config epochs that a node took without an election
}

// ballot is a node and an epoch.
type ballot struct {
	node  int // nodeHistory.ident
	epoch uint64
}

// electors is a bit set of nodes.
type electors []uint64

func (e *electors) add(node int) {
	for len(*e) <= node/64 {
		*e = append(*e, 0)
	}
	(*e)[node/64] |= 1 << (node % 64)
}

func (e *electors) count() (n int) {
	if e != nil {
		for _, w := range *e {
			n += bits.OnesCount64(w)
		}
	}
	return n
}

type claim struct {
	node  int
	slots slot.Set
}

func newLedger() ledger {
	return ledger{
		votes: map[ballot]int{}, voters: map[ballot]*electors{}, winners: map[uint64]int{},
		claims: map[uint64][]claim{}, unelected: map[ballot]bool{},
	}
}

// peekType returns the type of a frame, or an invalid type if the frame is too short.
func peekType(frame []byte) bus.Type {
	if !bus.View(frame).Whole() {
		return bus.Type(0xffff)
	}
	return bus.View(frame).Type()
}

// checkFrame checks a frame at the moment when h sends it.
func (s *Sim) checkFrame(h *host, e *end, frame []byte) {
	v := bus.View(frame)
	current, config := v.CurrentEpoch(), v.ConfigEpoch()
	m := h.seen
	switch peekType(frame) {
	case bus.TypeAuthAck:
		s.checkVote(h, e, current)
	case bus.TypeAuthRequest:
		if current > m.requested {
			m.requested = current
			if h.disk.promised().current < current {
				s.violate(PersistFirst, h, "asks for votes in epoch %d, which is not durable", current)
			}
		}
	}
	if !v.Flags().Any(bus.FlagMaster) || config <= m.checked {
		return
	}
	if durable := h.disk.promised().config; durable < config {
		s.violate(PersistFirst, h, "claims config epoch %d, and %d is durable", config, durable)
	}
	m.checked = config
	m.claimed = max(m.claimed, config)
}

func (s *Sim) checkVote(h *host, e *end, epoch uint64) {
	if h.disk.promised().vote < epoch {
		s.violate(PersistFirst, h, "votes in epoch %d, and that is not durable", epoch)
	}
	if e.peer == nil || e.peer.seen == nil {
		return
	}
	vote := ballot{h.seen.ident, epoch}
	if before, ok := s.ledger.votes[vote]; ok {
		s.violate(OneVote, h, "votes for %s in epoch %d, and voted for %s before", e.peer.name(), epoch, s.ledger.names[before])
		return
	}
	s.stats.Votes++
	s.ledger.votes[vote] = e.peer.seen.ident
	h.seen.voted = max(h.seen.voted, epoch)
	got := ballot{e.peer.seen.ident, epoch}
	if s.ledger.voters[got] == nil {
		s.ledger.voters[got] = &electors{}
	}
	s.ledger.voters[got].add(h.seen.ident)
}

// checkBoot checks a node that has just started.
func (s *Sim) checkBoot(h *host) {
	ep := h.core.Epochs()
	first := h.past[h.core.ID()] == nil
	if first && h.seen != nil {
		s.violate(Restarts, h, "was %s and is now %s", h.seen.id, h.core.ID())
	}
	m := s.remember(h)
	if !first {
		if ep.Vote < m.voted {
			s.violate(EpochsRise, h, "voted in epoch %d, and remembers %d after a restart", m.voted, ep.Vote)
		}
		if ep.Current < m.requested {
			s.violate(EpochsRise, h, "asked for votes in epoch %d, and is in epoch %d after a restart", m.requested, ep.Current)
		}
		if !h.core.Replica() && ep.Config < m.claimed {
			s.violate(EpochsRise, h, "claimed slots at config epoch %d, and is at %d after a restart", m.claimed, ep.Config)
		}
	}
	switch {
	case first || ep.Config <= m.config:
	case !h.core.Replica() && ep.Config == m.requested: // won, saved, and lost power
		s.checkWin(h, ep.Config)
	default:
		s.ledger.unelected[ballot{m.ident, ep.Config}] = true
	}
	m.current, m.config, m.vote = ep.Current, ep.Config, ep.Vote
	m.master, m.owned, m.changes = !h.core.Replica(), h.core.Owned(), h.core.SlotChanges()
	m.checked = min(m.checked, ep.Config)
	if h.core.Replica() {
		// A replica's own line in nodes.conf has its master's epoch, so its claims as a master are forgotten here, by Redis too. If it
		// becomes a master again, it has won an epoch or claims nothing (CLUSTER RESET).
		m.claimed = min(m.claimed, ep.Config)
	}
	s.noteClaim(h)
}

// remember returns the history of h's current node id.
func (s *Sim) remember(h *host) *nodeHistory {
	id := h.core.ID()
	m := h.past[id]
	if m == nil {
		m = &nodeHistory{id: id, ident: len(s.ledger.names)}
		s.ledger.names = append(s.ledger.names, h.name())
		h.past[id] = m
	}
	h.seen = m
	return m
}

// noteReset starts to observe the new node id that a hard reset has given h. If the power fails before that is saved, h has its old id
// again.
func (s *Sim) noteReset(h *host) {
	if h.core.ID() != h.seen.id {
		s.remember(h).master = true
		s.tracef("%d %s is now %s\n", s.now, h.name(), h.seen.id)
	}
}

// check checks a node after every turn.
func (s *Sim) check(h *host) {
	m := h.seen
	ep := h.core.Epochs()
	master := !h.core.Replica()
	changes := h.core.SlotChanges()
	if ep.Current == m.current && ep.Config == m.config && ep.Vote == m.vote && master == m.master && changes == m.changes {
		return
	}
	switch {
	case ep.Current < m.current:
		s.violate(EpochsRise, h, "the current epoch decreases from %d to %d", m.current, ep.Current)
	case ep.Config < m.config:
		s.violate(EpochsRise, h, "the config epoch decreases from %d to %d", m.config, ep.Config)
	case ep.Vote < m.vote:
		s.violate(EpochsRise, h, "the vote epoch decreases from %d to %d", m.vote, ep.Vote)
	}
	if ep.Config > m.config {
		if master && !m.master && ep.Config == m.requested {
			s.checkWin(h, ep.Config)
		} else {
			s.ledger.unelected[ballot{m.ident, ep.Config}] = true
		}
	}
	m.current, m.config, m.vote, m.master = ep.Current, ep.Config, ep.Vote, master
	if changes != m.changes {
		m.owned, m.changes = h.core.Owned(), changes
	}
	s.noteClaim(h)
}

// checkWin checks a node that has just won an election.
func (s *Sim) checkWin(h *host, epoch uint64) {
	s.stats.Elections++
	s.tracef("%d %s wins epoch %d\n", s.now, h.name(), epoch)
	votes := s.ledger.voters[ballot{h.seen.ident, epoch}].count()
	if need := h.core.Size()/2 + 1; votes < need {
		s.violate(Quorum, h, "is a master by the election of epoch %d with %d votes of %d", epoch, votes, need)
		return
	}
	if other, ok := s.ledger.winners[epoch]; ok && other != h.seen.ident {
		s.violate(OneWinner, h, "wins epoch %d, which %s won", epoch, s.ledger.names[other])
		return
	}
	s.ledger.winners[epoch] = h.seen.ident
}

// noteClaim permanently records which slots a master claims at which config epoch.
func (s *Sim) noteClaim(h *host) {
	m := h.seen
	if !m.master || m.config == 0 || m.owned.Empty() {
		return
	}
	list := s.ledger.claims[m.config]
	mine := -1
	for i := range list {
		c := &list[i]
		if c.node == m.ident {
			mine = i
			continue
		}
		if c.slots.Intersects(&m.owned) && !s.ledger.unelected[ballot{c.node, m.config}] && !s.ledger.unelected[ballot{m.ident, m.config}] {
			both := c.slots.Intersect(&m.owned)
			s.violate(OneOwner, h, "claims slots %s at config epoch %d, as %s did", both, m.config, s.ledger.names[c.node])
		}
	}
	if mine < 0 {
		s.ledger.claims[m.config] = append(list, claim{m.ident, m.owned})
		return
	}
	list[mine].slots = list[mine].slots.Union(&m.owned)
}
