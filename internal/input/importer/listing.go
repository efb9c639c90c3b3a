package importer

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/input/reported"
	"github.com/slotdiff/slotdiff/slot"
)

// listing is a description of the cluster, or of a part of it: CLUSTER NODES, SLOTS or SHARDS, nodes.conf, or what redis-cli --cluster
// creates or checks.
type listing struct {
	where   string
	after   int     // the number of actions that ran before it
	asked   *action // the command that it answers, or nil
	hints   hint    // what the prose since the previous action or listing speaks of
	source  listingSource
	members []*reported.Member
}

type listingSource uint8

const (
	shown   listingSource = iota // by a server
	assumed                      // it is how redis-cli usually lays out a cluster
	stated                       // by the user
)

func (s *session) addListing(l *listing, where string) {
	l.where, l.after, l.hints, s.hints = where, len(s.actions), s.hints, 0
	s.listings = append(s.listings, l)
}

// evenShare returns the slots that redis-cli gives to the i-th of n masters.
func evenShare(i, n int) (slots slot.Set) {
	bound := func(i int) int { return int(math.Round(float64(i) * slot.Count / float64(n))) }
	if bound(i) < bound(i+1) {
		slots.AddRange(uint16(bound(i)), uint16(bound(i+1)-1))
	}
	return slots
}

// created is the cluster that redis-cli --cluster create makes.
func created(addrs []string, replicas int) *listing {
	l := &listing{source: assumed}
	masters := max(1, len(addrs)/(min(replicas, len(addrs))+1))
	for i, addr := range addrs {
		m := &reported.Member{Addr: addr}
		m.Name = addr
		if i < masters {
			m.Slots = evenShare(i, masters)
		} else {
			m.Master = addrs[i%masters]
		}
		l.members = append(l.members, m)
	}
	return l
}

var (
	checkedNode   = regexp.MustCompile(`^[MS]: (\w{40}) (\S+:\d+)$`)
	checkedSlots  = regexp.MustCompile(`^slots:(\S*) \(\d+ slots\)`)
	checkedMaster = regexp.MustCompile(`^replicates (\w{40})$`)
	// decoration matches the list marks, indexes and quotes around a line of CLUSTER NODES.
	decoration = regexp.MustCompile("^([-*+•|]|\\d+[.)])\\s+\"?|^[\"`]|\\s*[\"`|]$")
	// shortened captures the id, the address, the flags, the master and the slots of a line from which other fields were cut.
	shortened = regexp.MustCompile(`^(?:(\S+) +)?(\S*:\d+\S*) +((?:myself,)?(?:master|slave)\S*)(?: +(\w{6,}\.*|-))?.*?connected(.*)$`)
)

// listingReader collects the lines of listings, wherever a text has them.
type listingReader struct {
	current *listing
}

// read reports whether a line belongs to a listing. asked is the command before it, or nil.
func (r *listingReader) read(s *session, where, text string, asked *action) bool {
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
			s.note(where, "a node in handshake or without an address was left out")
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

func (r *listingReader) add(s *session, where string, m *reported.Member, asked *action) {
	if asked != nil && !asked.is("CLUSTER NODES", "CLUSTER REPLICAS", "CLUSTER SLAVES") {
		asked = nil
	}
	l := r.current
	if l == nil || l.asked != asked || asked == nil && (l.after != len(s.actions) || s.hints != 0) ||
		slices.ContainsFunc(l.members, func(o *reported.Member) bool { return o.Name == m.Name }) {
		l = &listing{where: where}
		r.current = l
		if asked != nil && asked.listing == nil {
			l.asked, asked.listing = asked, l
		} else {
			s.addListing(l, where)
		}
	}
	l.members = append(l.members, m)
}

// readChecked reads a further line about a node from redis-cli --cluster.
func (r *listingReader) readChecked(text string) bool {
	last := r.current.members[len(r.current.members)-1]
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

// collectListings adds the replies that list the cluster to the session's listings, in the order of the input.
func (s *session) collectListings() {
	for i, a := range s.actions {
		if a.is("CLUSTER SLOTS", "CLUSTER SHARDS") {
			if members := reported.Members(a.tokens()); members != nil {
				a.listing = &listing{where: a.where, asked: a, members: members}
			}
		}
		if a.listing != nil {
			a.listing.after = i
			s.listings = append(s.listings, a.listing)
		}
	}
	slices.SortStableFunc(s.listings, func(a, b *listing) int { return a.after - b.after })
}

// Topology is a cluster that the user states.
type Topology struct {
	members    []*reported.Member
	standalone bool
}

// ParseTopology reads "standalone", lines of CLUSTER NODES, or words of the form NODE, NODE=SLOTS and NODE=replica:NODE. A NODE is a port
// or HOST:PORT. The masters for which no slots are given share them all evenly.
func ParseTopology(text string) (*Topology, error) {
	if strings.TrimSpace(text) == "standalone" {
		return &Topology{standalone: true}, nil
	}
	s, reader := newSession(Options{}), listingReader{}
	for _, l := range cleanLines(text) {
		reader.read(s, "", l.text, nil)
	}
	if len(s.listings) > 0 {
		return &Topology{members: s.listings[0].members}, nil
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
		share := evenShare(i, len(sharing))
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
	a := parseAddress(text)
	if _, err := strconv.ParseUint(a.port, 10, 16); err != nil {
		return "", fmt.Errorf("%.40q is not a port; name a node by its port or HOST:PORT", a.port)
	}
	return a.String(), nil
}
