// Package quirks describes the packets in fixtures/bugs.yaml that crash, hang or corrupt Redis 8.6.3. Each has terms on
// the decoded packet, its sender and the receiver's state. The terms identify which known bug a finding is, and which packets a baseline holds
// back. Package twin decides what is unsafe for Redis in general.
//
// Invariant: matching changes neither the list nor the packet.
package quirks

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Input is a packet about to be sent, with its receiver's state. It may be reused.
type Input struct {
	// Frame is the complete packet.
	Frame []byte
	// Receiver is the id of the node it is sent to.
	Receiver bus.ID
	// Master is the receiver's master, or zero.
	Master bus.ID
	// Peers are the nodes that the receiver knows, without itself and without those in handshake.
	Peers map[bus.ID]Peer
	// Handshake means that the packet may go out on a link that the receiver opened to a node in handshake.
	Handshake bool
	// Dialled means that it goes out on a link that the receiver opened.
	Dialled bool
	// Subscribed means that a client of the receiver has subscribed to some channel.
	Subscribed bool
	// Slotted means that the receiver owns slots. Orphaned means that it is a replica with an unknown master.
	Slotted, Orphaned bool
}

// Peer is what the receiver knows of a node.
type Peer struct {
	Replica     bool
	Roleless    bool   // neither master nor replica, which gossip can cause
	Failing     bool   // PFAIL or FAIL
	Master      bus.ID // of a replica
	ConfigEpoch uint64
}

// Quirk is one known bug of the oracle.
type Quirk struct {
	Name    string
	When    string // the terms as written
	Version string // prefix of the version in whole numbers, "8.6.3"
	Pattern string // the packet as a person writes it in a case
	Effect  string // "crash", "hang" or "corrupt"
	Seen    string // what was seen
	Safe    string // what a safe node does
	terms   []term
	bug     string // for a hold, the name of the quirk that it selects, if any
}

// List is a parsed file.
type List struct {
	quirks []*Quirk
	holds  []*Quirk
}

// All lists every quirk in the order of the file.
func (l *List) All() []*Quirk { return l.quirks }

// Load returns the list that the tool is built with.
func Load() (*List, error) { return fromTable(bugs.File, bugs.All()) }

// fromTable keeps the rows about packets that break the recorded release of Redis.
func fromTable(file string, table []*bugs.Bug) (*List, error) {
	l := &List{}
	for _, b := range table {
		if b.Packet == "" || !b.Affects(oracle.RecordedRelease()) {
			continue
		}
		terms, err := parseTerms(b.Packet)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, b.Line, err)
		}
		l.quirks = append(l.quirks, &Quirk{
			Name: b.Name, When: b.Packet, Version: references.DefaultVersion, Pattern: b.Input,
			Effect: string(b.Effect), Seen: b.What, Safe: b.Node, terms: terms,
		})
	}
	return l, nil
}

func parseTerms(when string) (terms []term, err error) {
	for text := range strings.SplitSeq(when, " & ") {
		t, err := parseTerm(text)
		if err != nil {
			return nil, fmt.Errorf("term %q: %w", text, err)
		}
		terms = append(terms, t)
	}
	return terms, nil
}

// Match returns the first quirk of that version, or else the first hold, that matches the input. It returns nil if none does or l is nil.
func (l *List) Match(version string, in *Input) *Quirk {
	if l == nil {
		return nil
	}
	var s *subject
	for _, q := range l.quirks {
		if version != q.Version && !strings.HasPrefix(version, q.Version+".") {
			continue
		}
		if s == nil {
			s = decode(in)
		}
		if q.matches(s) {
			return q
		}
	}
	return l.MatchHold(in)
}

func (q *Quirk) matches(s *subject) bool { return all(q.terms, func(t term) bool { return t(s) }) }
