// Package quirks (not meant for import) describes the packets in fixtures/bugs.yaml that crash, hang or corrupt Redis 8.6.3. Each has terms on
// the decoded packet, its sender and the receiver's state. The terms identify which known bug a finding is, and which packets a baseline holds
// back. Package twin decides what is unsafe for Redis in general.
//
// Invariant: matching changes neither the list nor the packet.
package quirks

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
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
	// Met are the nodes that the receiver may know, and Listed those in its nodes.conf. Only [Input.Hazard] uses them.
	Met, Listed map[bus.ID]bool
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
	Line    int    // in the file, 1-based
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
	quirks  []*Quirk
	holds   []*Quirk
	version string // see For
}

// For returns a copy of the list in which [List.MatchOracle] uses that version.
func (l *List) For(version string) *List {
	if l == nil {
		return nil
	}
	out := *l
	out.version = version
	return &out
}

// MatchOracle is [List.Match] for the version of the oracle, which is the recorded one unless [List.For] has said otherwise.
func (l *List) MatchOracle(in *Input) *Quirk {
	if l == nil {
		return nil
	}
	return l.Match(cmp.Or(l.version, oracle.RecordedVersion), in)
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
			Name: b.Name, Line: b.Line, When: b.Packet, Version: oracle.RecordedVersion, Pattern: b.Input,
			Effect: string(b.Effect), Seen: b.What, Safe: b.Node, terms: terms,
		})
	}
	return l, nil
}

// Parse reads a table in the format of fixtures/bugs.yaml, or a list with one packet on each line:
//
//	NAME | WHEN | VERSION | PATTERN | EFFECT: SYMPTOM | WHAT A SAFE NODE DOES
//
// It reports every error with file and line.
func Parse(file string, text []byte) (*List, error) {
	text, _, err := textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if strings.Contains("\n"+string(text), "\n- name: ") {
		table, err := bugs.Parse(file, text)
		if err != nil {
			return nil, err
		}
		return fromTable(file, table)
	}
	l := &List{}
	var errs []error
	names := map[string]bool{}
	for i, line := range strings.Split(string(text), "\n") {
		n, line := i+1, strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		q, err := parseQuirk(line)
		if err == nil && names[q.Name] {
			err = fmt.Errorf("duplicate name %s", q.Name)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", file, n, err))
			continue
		}
		q.Line, names[q.Name] = n, true
		l.quirks = append(l.quirks, q)
	}
	return l, errors.Join(errs...)
}

func parseQuirk(line string) (*Quirk, error) {
	f := strings.Split(line, " | ")
	if len(f) != 6 {
		return nil, fmt.Errorf("%d fields, want NAME | WHEN | VERSION | PATTERN | EFFECT | WHAT A SAFE NODE DOES", len(f))
	}
	q := &Quirk{Name: f[0], When: f[1], Version: f[2], Pattern: f[3], Safe: f[5]}
	var ok bool
	q.Effect, q.Seen, ok = strings.Cut(f[4], ": ")
	knownEffect := q.Effect == "crash" || q.Effect == "hang" || q.Effect == "corrupt"
	if !ok || !knownEffect {
		return nil, fmt.Errorf("effect %q: want crash, hang or corrupt, followed by the symptom", f[4])
	}
	var err error
	q.terms, err = parseTerms(q.When)
	return q, err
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
