package reported

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// Member is a node as a listing of the cluster shows it.
type Member struct {
	topology.Node // Name and Master are ids, or addresses where the listing has no ids

	Addr string
	// OtherPort is the second client port of a node that listens both with and without TLS, or empty.
	OtherPort      string
	Myself, Failed bool
}

// Describe returns the member as it is written in a step's comment: "a master 0-5460" or "d replica of a failed". name returns the name in the case of the
// node with an id.
func (m *Member) Describe(name func(id string) string) string {
	text := name(m.Name) + " master " + m.Slots.String()
	switch {
	case m.Master != "":
		text = name(m.Name) + " replica of " + name(m.Master)
	case m.Slots.Empty():
		text = name(m.Name) + " master"
	}
	for _, s := range slices.Sorted(maps.Keys(m.Migrating)) {
		text += " migrating " + strconv.Itoa(int(s))
	}
	for _, s := range slices.Sorted(maps.Keys(m.Importing)) {
		text += " importing " + strconv.Itoa(int(s))
	}
	if m.Failed {
		text += " failed"
	}
	return text
}

// MemberSeparator stands between the members in a comment.
const MemberSeparator = "; "

// NodesLine reads a line of CLUSTER NODES or nodes.conf. It returns nil for any other line. usable is false for a node without a role or
// an address.
func NodesLine(text string) (m *Member, usable bool) {
	l, ok := client.ParseNodeLine(text)
	if !ok || !l.Has("master", "slave", "primary", "replica", "handshake", "noaddr", "noflags") {
		return nil, false
	}
	m = &Member{Node: topology.NodeOf(&l), Myself: l.Has("myself"), Failed: l.Has("fail", "fail?")}
	m.Addr, m.OtherPort = clientAddress(&l)
	return m, !l.Has("handshake", "noaddr", "noflags")
}

// busPortOffset is how far the bus port is above the client port, unless it is configured.
const busPortOffset = 10000

// clientAddress returns where a node serves clients. A node that speaks only TLS is listed with port 0. nodes.conf then has its port in an
// auxiliary field, while CLUSTER NODES on a plain connection shows only its bus port.
func clientAddress(l *client.NodeLine) (addr, otherPort string) {
	endpoints, _, _ := strings.Cut(l.Address, ",")
	addr, busPort, _ := strings.Cut(endpoints, "@")
	otherPort = cmp.Or(l.Aux(",tls-port"), l.Aux(",tcp-port")) // with the comma, Valkey's client-tls-port does not match
	if otherPort == "0" {
		otherPort = ""
	}
	host, lacksPort := strings.CutSuffix(addr, ":0")
	if !lacksPort {
		return addr, otherPort
	}
	if otherPort != "" {
		return host + ":" + otherPort, ""
	}
	if port, err := strconv.Atoi(busPort); err == nil && port > busPortOffset {
		return host + ":" + strconv.Itoa(port-busPortOffset), ""
	}
	return addr, ""
}

// Members reads the answer to CLUSTER SLOTS or CLUSTER SHARDS.
func Members(tokens []Token) []*Member {
	var values []string
	for _, t := range Scalars(tokens) {
		values = append(values, t.Text)
	}
	if len(values) > 0 && values[0] == "slots" {
		return ofShards(values)
	}
	return ofSlots(values)
}

var (
	number = lazyre.New(`^(\d{1,5}|\$\w+\.port)$`)
	nodeID = lazyre.New(`^(\w{40}|\$\w+\.id)$`)
)

// ofSlots reads the flattened values of CLUSTER SLOTS. Each range has its first and last slot, and then a host, a port and perhaps an id for each node,
// the master first.
func ofSlots(values []string) (members []*Member) {
	var slots slot.Set
	var master *Member
	for i := 0; i+1 < len(values); i++ {
		switch {
		case nodeID.MatchString(values[i]), i > 0 && (values[i-1] == "hostname" || values[i-1] == "ip"): // metadata
		case number.MatchString(values[i]) && number.MatchString(values[i+1]):
			slots, _ = slot.Parse(values[i] + "-" + values[i+1])
			master = nil
			i++
		case number.MatchString(values[i+1]):
			m := &Member{Addr: values[i] + ":" + values[i+1]}
			m.Name = m.Addr
			if i+2 < len(values) && nodeID.MatchString(values[i+2]) {
				m.Name = values[i+2]
			}
			if at := slices.IndexFunc(members, func(o *Member) bool { return o.Name == m.Name }); at >= 0 {
				m = members[at]
			} else {
				members = append(members, m)
			}
			if master == nil {
				master, m.Slots = m, m.Slots.Union(&slots)
			} else if m != master {
				m.Master = master.Name
			}
			i++
		}
	}
	return members
}

// ofShards reads the flattened values of CLUSTER SHARDS. Each shard has "slots" and its ranges, and then the named fields of each node.
func ofShards(values []string) (members []*Member) {
	var slots slot.Set
	var shard []*Member
	master := ""
	for i := 0; i+1 < len(values); i++ {
		name, value := values[i], values[i+1]
		if name == "slots" {
			slots, shard, master = slot.Set{}, nil, ""
			for ; i+2 < len(values) && number.MatchString(values[i+1]); i += 2 {
				some, _ := slot.Parse(values[i+1] + "-" + values[i+2])
				slots = slots.Union(&some)
			}
		}
		if name == "id" && i+2 < len(values) && values[i+2] != "slots" && values[i+2] != "nodes" { // no field of a node follows a shard's own id
			m := &Member{}
			m.Name = value
			shard, members = append(shard, m), append(members, m)
		}
		if len(shard) == 0 {
			continue
		}
		switch m := shard[len(shard)-1]; {
		case name == "port", name == "tls-port" && m.Addr == "":
			m.Addr += ":" + value
		case name == "tls-port":
			m.OtherPort = value
		case name == "ip":
			m.Addr = value + m.Addr
		case name == "health":
			m.Failed = strings.HasPrefix(value, "fail")
		case name == "role" && value != "master" && value != "primary":
			m.Master = "?" // until the master is known
		case name == "role":
			master = m.Name
		}
		for _, m := range shard {
			m.Slots = slot.Set{}
			if m.Name == master {
				m.Slots = slots
			} else if m.Master != "" && master != "" {
				m.Master = master
			}
		}
	}
	return members
}
