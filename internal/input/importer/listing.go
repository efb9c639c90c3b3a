package importer

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/slot"
)

// listing is a description of the cluster: CLUSTER NODES, CLUSTER SLOTS, nodes.conf, or what redis-cli --cluster creates or checks.
type listing struct {
	after   int    // the number of actions before it
	asked   string // address of the node that gave it, if known
	members []*member
	assumed bool // it is how redis-cli usually lays out a cluster, so any other listing is better
}

type member struct {
	topology.Node // Name and Master are ids, or addresses where the input has no ids

	addr         string
	myself, down bool
}

// created is the cluster that redis-cli --cluster create makes.
func created(addrs []string, replicas, after int) *listing {
	l := &listing{after: after, assumed: true}
	masters := max(1, len(addrs)/(min(replicas, len(addrs))+1))
	bound := func(i int) uint16 { return uint16(math.Round(float64(i) * slot.Count / float64(masters))) }
	for i, addr := range addrs {
		m := &member{addr: addr}
		if m.Name = addr; i < masters {
			m.Slots.AddRange(bound(i), bound(i+1)-1)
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
	// scalar captures an integer or a string in a nested reply of redis-cli.
	scalar = regexp.MustCompile(`^(?:\d+\) +)*(?:\(integer\) (\d+)|"(.*)"|(\d+)|([\w.:-]+))$`)
)

// listingReader collects the lines of listings, wherever a text has them.
type listingReader struct {
	current *listing
}

// read reports whether a line belongs to a listing. asked is the command before it, or nil.
func (r *listingReader) read(s *session, text string, asked *action) bool {
	m := nodesLine(text)
	if c := checkedNode.FindStringSubmatch(text); c != nil {
		m = &member{addr: c[2]}
		m.Name = c[1]
	}
	if m != nil {
		if r.current == nil || r.current.after != len(s.actions) ||
			slices.ContainsFunc(r.current.members, func(o *member) bool { return o.Name == m.Name }) {
			r.current = &listing{after: len(s.actions)}
			if asked != nil && asked.is("CLUSTER NODES") {
				r.current.asked = asked.addr
			}
			s.listings = append(s.listings, r.current)
		}
		r.current.members = append(r.current.members, m)
		return true
	}
	if r.current == nil {
		return false
	}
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

// nodesLine reads a line of CLUSTER NODES. It returns nil for any other line, and for a node without a role or an address.
func nodesLine(text string) *member {
	l, ok := topology.ParseLine(text)
	has := func(flag string) bool { return slices.Contains(l.Flags, flag) }
	if !ok || !has("master") && !has("slave") || has("noaddr") {
		return nil
	}
	addr, _, _ := strings.Cut(l.Address, "@")
	return &member{Node: l.Node, addr: addr, myself: has("myself"), down: has("fail") || has("fail?")}
}

// slotsListing reads the reply to CLUSTER SLOTS. Its scalars are two slots, then a host, a port and perhaps an id for each node.
func slotsListing(reply []string, after int) *listing {
	var values []string
	for _, text := range reply {
		if m := scalar.FindStringSubmatch(text); m != nil {
			values = append(values, strings.Join(m[1:], ""))
		}
	}
	number := func(i int) bool {
		if i >= len(values) {
			return false
		}
		_, err := strconv.ParseUint(values[i], 10, 16)
		return err == nil
	}
	l := &listing{after: after}
	var slots slot.Set
	var master *member
	for i := 0; i+1 < len(values); i++ {
		switch {
		case len(values[i]) == idLength, i > 0 && (values[i-1] == "hostname" || values[i-1] == "ip"): // ids and metadata
		case number(i) && number(i+1):
			slots, _ = slot.Parse(values[i] + "-" + values[i+1])
			master = nil
			i++
		case number(i + 1):
			m := &member{addr: values[i] + ":" + values[i+1]}
			if m.Name = m.addr; i+2 < len(values) && len(values[i+2]) == idLength {
				m.Name = values[i+2]
			}
			if at := slices.IndexFunc(l.members, func(o *member) bool { return o.Name == m.Name }); at >= 0 {
				m = l.members[at]
			} else {
				l.members = append(l.members, m)
			}
			if master == nil {
				master, m.Slots = m, m.Slots.Union(&slots)
			} else if m != master {
				m.Master = master.Name
			}
			i++
		}
	}
	return l
}

const idLength = 40
