package importer

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

const idLength = 40

var (
	unknownNode = lazyre.New(`(?i)unknown node|don't know about node`)
	nodeID      = lazyre.New(`^"?(\w{40})"?$`)
)

// addressesIn returns the addresses that an action is sent to, dials or shows in its reply. The first is the one that it is sent to, and may be empty.
func addressesIn(a *session.Action) []string {
	_, _, to := a.Redirect()
	_, master := shownRole(a)
	others := slices.DeleteFunc([]string{to, a.Dialed(), master}, func(addr string) bool { return addr == "" })
	replicas, _ := shownReplicas(a)
	return slices.Concat([]string{a.Addr}, others, replicas)
}

// findHosts finds the nodes of the session, with their addresses and ids.
func (b *builder) findHosts() {
	ports := map[string]bool{}
	for _, a := range b.Actions {
		for _, addr := range addressesIn(a) {
			ports[session.ParseAddress(addr).Port] = true
		}
	}
	delete(ports, "")
	for _, l := range b.Listings {
		for _, m := range l.Members {
			ports[session.ParseAddress(m.Addr).Port] = true
		}
	}
	b.portsDiffer = len(ports) > 1
	for _, l := range b.Listings {
		b.listHosts(l)
	}
	for _, a := range b.Actions {
		b.addHosts(a)
	}
	for _, id := range slices.Sorted(maps.Keys(b.IDs)) {
		b.setID(b.at(b.IDs[id]), id)
	}
	for _, a := range b.Actions {
		if at := a.IDArgument(); at > 0 && b.withID(a.Args[at]) == nil && !unknownNode.MatchString(a.Failure()) {
			b.guessID(a, a.Args[at])
		}
	}
}

func (b *builder) addHosts(a *session.Action) {
	for i, addr := range addressesIn(a) {
		_, known := b.byAddr[session.ParseAddress(addr)]
		if h := b.at(addr); i > 0 && !known && h == b.at(a.Addr) { // another machine has the same port
			b.byAddr[session.ParseAddress(addr)] = b.newHost(session.ParseAddress(addr))
		}
	}
	if h := b.at(a.Addr); h.stopped == nil && (a.StopsNode() || a.Event != nil && a.Event.Kind == session.EventStop) {
		h.stopped = a
	}
	if a.Is("CLUSTER MYID") && len(a.Reply) > 0 && nodeID.MatchString(a.Reply[0]) {
		b.setID(b.at(a.Addr), strings.Trim(a.Reply[0], `"`))
	}
}

func (b *builder) listHosts(l *session.Listing) {
	var seen []*host
	for _, m := range l.Members {
		h := b.withID(m.Name)
		if h == nil && m.Myself && l.Asked != nil && b.byAddr[session.ParseAddress(m.Addr)] == nil {
			h = b.byAddr[session.ParseAddress(l.Asked.Addr)]
		}
		if h == nil {
			addr := session.ParseAddress(m.Addr)
			if m.Myself && l.Asked != nil && strings.HasPrefix(m.Addr, ":") { // the node has not learned its own IP address yet
				addr.IP = session.ParseAddress(l.Asked.Addr).IP
			}
			h = b.at(addr.String())
			if slices.Contains(seen, h) || h.hasID && m.Name != m.Addr { // an old node at the same address
				h = b.newHost(addr)
			}
		}
		b.byID[m.Name], h.hasID, h.aliased = h, h.hasID || m.Name != m.Addr, true
		b.addPorts(h, session.ParseAddress(m.Addr).Port, m.OtherPort)
		seen = append(seen, h)
	}
	for i, m := range l.Members {
		if m.Myself && l.Asked != nil {
			b.byAddr[session.ParseAddress(l.Asked.Addr)] = seen[i]
		} else if m.Myself && b.myself == nil {
			b.myself = seen[i]
		}
		seen[i].listed, seen[i].aliased = true, m.Myself && l.Asked != nil
	}
	if l.Asked == nil || !l.Asked.Is("CLUSTER SLOTS", "CLUSTER SHARDS") {
		return
	}
	// The node that lists the cluster is one of its members, also if it is reached through a forwarded port.
	asked := session.ParseAddress(l.Asked.Addr)
	if b.byAddr[asked] == nil && !slices.ContainsFunc(seen, func(h *host) bool { return h.listensOn(asked.Port) || !h.addr.MayBe(asked) }) {
		b.byAddr[asked] = seen[0]
	}
}

// guessID assigns a node ID that the input does not explain to a host that has no ID yet. It rules out the hosts that were sent a command with that ID,
// because a node is rarely sent its own ID, except in SETSLOT NODE, CLUSTER REPLICAS and CLUSTER SLAVES.
func (b *builder) guessID(a *session.Action, id string) {
	var naming []*host
	for _, other := range b.Actions {
		if at := other.IDArgument(); at > 0 && other.Args[at] == id && other.Arg(3) != "NODE" && !other.Is("CLUSTER REPLICAS", "CLUSTER SLAVES") {
			naming = append(naming, b.at(other.Addr))
		}
	}
	candidates := slices.DeleteFunc(slices.Clone(b.hosts), func(h *host) bool { return h.hasID || slices.Contains(naming, h) })
	if len(candidates) == 0 {
		candidates = []*host{b.newHost(session.Address{})}
	}
	// A placeholder such as "<id-of-7001>" has the port of its node.
	h := candidates[max(0, slices.IndexFunc(candidates, func(h *host) bool {
		return len(id) != idLength && h.addr.Port != "" && strings.Contains(id, h.addr.Port)
	}))]
	b.setID(h, id)
	b.guesses = append(b.guesses, guess{a.Where, id, h})
}

// guess is an id that was given to a host without evidence.
type guess struct {
	where, id string
	host      *host
}

// separate puts each node that the input joins with CLUSTER MEET into a group of its own, so that the set-up does not join it beforehand. The hosts in
// initial are in the cluster from the start.
func (b *builder) separate(initial []*host) {
	stay := slices.Clone(initial)
	for i, a := range b.Actions {
		if !a.Is("CLUSTER MEET") || a.Dialed() == "" {
			continue
		}
		if len(stay) == 0 {
			stay = append(stay, b.at(a.Addr))
		}
		for j, h := range []*host{b.at(a.Addr), b.at(a.Dialed())} {
			if h.group == 0 && !slices.Contains(stay, h) {
				h.group = 2*i + j + 1
			}
		}
	}
	for _, h := range b.hosts {
		if h.master != nil {
			h.group = h.master.group
		}
	}
}

// In a cluster of more than maxNodes nodes, the nodes that no command involves are left out. If a command lists or counts the nodes, or the user has given
// the topology, all nodes are kept up to maxListed, which still fits on one machine.
const maxNodes, maxListed = 6, 24

func (b *builder) shrink() {
	lists := slices.ContainsFunc(b.Actions, func(a *session.Action) bool {
		return a.Is("CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER INFO", "CLUSTER LINKS")
	})
	if len(b.hosts) <= maxNodes || len(b.hosts) <= maxListed && (lists || len(b.Listings) > 0 && b.Listings[0].Source == session.Stated) {
		return
	}
	keep := map[*host]bool{}
	for _, a := range b.Actions {
		for _, addr := range addressesIn(a) {
			keep[b.at(addr)] = true
		}
		if at := a.IDArgument(); at > 0 {
			keep[b.withID(a.Args[at])] = true
		}
	}
	for _, l := range b.Listings {
		for _, m := range l.Members {
			for _, id := range slices.Concat(slices.Collect(maps.Values(m.Migrating)), slices.Collect(maps.Values(m.Importing))) {
				keep[b.byID[m.Name]], keep[b.withID(id)] = true, true
			}
		}
	}
	for _, h := range b.hosts {
		keep[h.master] = keep[h.master] || keep[h]
	}
	var rest *host // takes the slots of the masters that are left out
	all := len(b.hosts)
	b.hosts = slices.DeleteFunc(b.hosts, func(h *host) bool {
		if keep[h] || h.slots.Empty() {
			return !keep[h]
		}
		if rest == nil {
			rest = h
		}
		rest.slots = rest.slots.Union(&h.slots)
		return h != rest
	})
	if len(b.hosts) < all {
		b.shrunk = true
		b.Note("", "%d of %d nodes were left out, because no command is sent to them or names them", all-len(b.hosts), all)
	}
}
