package session

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// Listing is a description of the cluster, or of a part of it: CLUSTER NODES, SLOTS or SHARDS, nodes.conf, or what redis-cli --cluster
// creates or checks.
type Listing struct {
	Where   string
	After   int     // the number of actions that ran before it
	Asked   *Action // the command that it answers, or nil
	Hints   Hint    // the changes to the cluster that prose mentions since the previous action or listing
	Source  ListingSource
	Members []*reported.Member
}

// ListingSource says where a listing comes from.
type ListingSource uint8

// The sources of a listing.
const (
	Shown   ListingSource = iota // a server or redis-cli printed it
	Assumed                      // the layout that redis-cli --cluster create usually makes
	Stated                       // the user gave it with --topology
)

func (s *Session) addListing(l *Listing, where string) {
	l.Where, l.After, l.Hints, s.Hints = where, len(s.Actions), s.Hints, 0
	s.Listings = append(s.Listings, l)
}

// EvenShare returns the slots that redis-cli gives to the i-th of n masters.
func EvenShare(i, n int) (slots slot.Set) {
	bound := func(i int) int { return int(math.Round(float64(i) * slot.Count / float64(n))) }
	if bound(i) < bound(i+1) {
		slots.AddRange(uint16(bound(i)), uint16(bound(i+1)-1))
	}
	return slots
}

// created is the cluster that redis-cli --cluster create makes.
func created(addrs []string, replicas int) *Listing {
	l := &Listing{Source: Assumed}
	masters := max(1, len(addrs)/(min(replicas, len(addrs))+1))
	for i, addr := range addrs {
		m := &reported.Member{Addr: addr}
		m.Name = addr
		if i < masters {
			m.Slots = EvenShare(i, masters)
		} else {
			m.Master = addrs[i%masters]
		}
		l.Members = append(l.Members, m)
	}
	return l
}

var (
	checkedNode   = lazyre.New(`^[MS]: (\w{40}) (\S+:\d+)$`)
	checkedSlots  = lazyre.New(`^slots:(\S*) \(\d+ slots\)`)
	checkedMaster = lazyre.New(`^replicates (\w{40})$`)
	// decoration matches the list marks, indexes and quotes around a line of CLUSTER NODES.
	decoration = lazyre.New("^([-*+•|]|\\d+[.)])\\s+\"?|^[\"`]|\\s*[\"`|]$")
	// shortened captures the id, the address, the flags, the master and the slots of a CLUSTER NODES line from which the report's author has cut other
	// fields.
	shortened = lazyre.New(`^(?:(\S+) +)?(\S*:\d+\S*) +((?:myself,)?(?:master|slave)\S*)(?: +(\w{6,}\.*|-))?.*?connected(.*)$`)
)

// ListingReader collects the lines of listings, wherever a text has them.
type ListingReader struct {
	current *Listing
}

// Read adds a line to a listing if it belongs to one, and reports whether it does. asked is the command before the line, or nil.
func (r *ListingReader) Read(s *Session, where, text string, asked *Action) bool {
	if !strings.Contains(text, "connected") && !checkedNode.MatchString(text) {
		return r.current != nil && r.readChecked(text)
	}
	found := false
	for text := range strings.SplitSeq(decoration.ReplaceAllString(text, ""), `\n`) { // an old redis-cli prints one quoted string
		m, usable := nodesLine(text)
		found = found || m != nil
		switch {
		case m == nil:
		case !usable:
			s.Note(where, "a node in handshake or without an address was left out")
		default:
			r.add(s, where, m, asked)
		}
	}
	return found
}

func nodesLine(text string) (m *reported.Member, usable bool) {
	if c := checkedNode.FindStringSubmatch(text); c != nil {
		m = &reported.Member{Addr: c[2]}
		m.Name = c[1]
		return m, true
	}
	if m, usable = reported.NodesLine(text); m != nil {
		return m, usable
	}
	c := shortened.FindStringSubmatch(afterReply.ReplaceAllString(text, ""))
	if c == nil {
		return nil, false
	}
	if c[1] == "" || ellipsis.MatchString(c[1]) {
		c[1] = c[2]
	}
	if !strings.Contains(c[3], "slave") || c[4] == "" {
		c[4] = "-"
	}
	return reported.NodesLine(strings.Join(c[1:5], " ") + " 0 0 0 connected" + c[5])
}

func (r *ListingReader) add(s *Session, where string, m *reported.Member, asked *Action) {
	if asked != nil && !asked.Is("CLUSTER NODES", "CLUSTER REPLICAS", "CLUSTER SLAVES") {
		asked = nil
	}
	l := r.current
	if l == nil || l.Asked != asked || asked == nil && (l.After != len(s.Actions) || s.Hints != 0) ||
		slices.ContainsFunc(l.Members, func(o *reported.Member) bool { return o.Name == m.Name }) {
		l = &Listing{Where: where}
		r.current = l
		if asked != nil && asked.Listing == nil {
			l.Asked, asked.Listing = asked, l
		} else {
			s.addListing(l, where)
		}
	}
	l.Members = append(l.Members, m)
}

// readChecked reads a "slots:" or "replicates" line, which redis-cli --cluster prints below a node, and reports whether text is such a line.
func (r *ListingReader) readChecked(text string) bool {
	last := r.current.Members[len(r.current.Members)-1]
	if c := checkedSlots.FindStringSubmatch(text); c != nil {
		last.Slots, _ = slot.Parse(strings.NewReplacer("[", "", "]", "").Replace(c[1]))
		return true
	}
	if c := checkedMaster.FindStringSubmatch(text); c != nil {
		last.Master = c[1]
		return true
	}
	return false
}

// CollectListings adds the replies that list the cluster to the session's listings, in the order of the input.
func (s *Session) CollectListings() {
	for i, a := range s.Actions {
		if a.Is("CLUSTER SLOTS", "CLUSTER SHARDS") {
			if members := reported.Members(a.Tokens()); members != nil {
				a.Listing = &Listing{Where: a.Where, Asked: a, Members: members}
			}
		}
		if a.Listing != nil {
			a.Listing.After = i
			s.Listings = append(s.Listings, a.Listing)
		}
	}
	slices.SortStableFunc(s.Listings, func(a, b *Listing) int { return a.After - b.After })
}

// Topology is a cluster that the user states.
type Topology struct {
	members    []*reported.Member
	standalone bool
}

// ParseTopology reads "standalone", lines of CLUSTER NODES, or words of the form NODE, NODE=SLOTS and NODE=replica:NODE. A NODE is a port or HOST:PORT.
// The masters without "=" split the 16384 slots evenly, and each then loses the slots that were given to another node.
func ParseTopology(text string) (*Topology, error) {
	if strings.TrimSpace(text) == "standalone" {
		return &Topology{standalone: true}, nil
	}
	s, reader := New(0, nil), ListingReader{}
	for _, l := range cleanLines(text) {
		reader.Read(s, "", l.text, nil)
	}
	if len(s.Listings) > 0 {
		return &Topology{members: s.Listings[0].Members}, nil
	}
	t := &Topology{}
	var sharing []*reported.Member
	var taken slot.Set
	for word := range strings.FieldsSeq(text) {
		m, err := statedMember(word)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%.60q: %w", word, err)
		case t.member(m.Name) != nil:
			return nil, fmt.Errorf("%.60q: the node is given twice", word)
		case m.Slots.Intersects(&taken):
			return nil, fmt.Errorf("%.60q: another node has slots %s", word, m.Slots.Intersect(&taken))
		case !strings.Contains(word, "="):
			sharing = append(sharing, m)
		}
		t.members, taken = append(t.members, m), taken.Union(&m.Slots)
	}
	for i, m := range sharing {
		share := EvenShare(i, len(sharing))
		m.Slots = share.Minus(&taken)
	}
	for _, m := range t.members {
		if master := t.member(m.Master); m.Master != "" && (master == nil || master.Master != "") {
			return nil, fmt.Errorf("%s is a replica of %s, which is not given as a master", m.Name, m.Master)
		}
	}
	if t.members == nil {
		return nil, errors.New("no node is given")
	}
	return t, nil
}

func (t *Topology) member(name string) *reported.Member {
	if i := slices.IndexFunc(t.members, func(m *reported.Member) bool { return m.Name == name }); i >= 0 {
		return t.members[i]
	}
	return nil
}

func statedMember(word string) (m *reported.Member, err error) {
	node, value, _ := strings.Cut(word, "=")
	m = &reported.Member{}
	if m.Addr, err = statedAddress(node); err != nil {
		return nil, err
	}
	m.Name = m.Addr
	if master, ok := strings.CutPrefix(value, "replica:"); ok {
		m.Master, err = statedAddress(master)
	} else if value != "" {
		m.Slots, err = slot.Parse(value)
	}
	return m, err
}

// statedAddress reads a port or HOST:PORT.
func statedAddress(text string) (string, error) {
	if !strings.Contains(text, ":") {
		text = ":" + text
	}
	a := ParseAddress(text)
	if _, err := strconv.ParseUint(a.Port, 10, 16); err != nil {
		return "", fmt.Errorf("%.40q is not a port; name a node by its port or HOST:PORT", a.Port)
	}
	return a.String(), nil
}
