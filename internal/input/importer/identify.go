package importer

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

const idLength = 40

var (
	unknownNode = regexp.MustCompile(`(?i)unknown node|don't know about node`)
	nodeID      = regexp.MustCompile(`^"?(\w{40})"?$`)
)

// addresses returns those that an action is sent to, dials or shows in its reply. The first may be empty.
func (a *action) addresses() []string {
	_, _, to := a.redirect()
	_, master := a.role()
	others := slices.DeleteFunc([]string{to, a.dialed(), master}, func(addr string) bool { return addr == "" })
	return append([]string{a.addr}, others...)
}

// findHosts finds the nodes of the session, with their addresses and ids.
func (b *builder) findHosts() {
	ports := map[string]bool{}
	for _, a := range b.actions {
		for _, addr := range a.addresses() {
			ports[parseAddress(addr).port] = true
		}
	}
	delete(ports, "")
	for _, l := range b.listings {
		for _, m := range l.members {
			ports[parseAddress(m.Addr).port] = true
		}
	}
	b.portsDiffer = len(ports) > 1
	for _, l := range b.listings {
		b.listHosts(l)
	}
	for _, a := range b.actions {
		b.addHosts(a)
	}
	for _, id := range slices.Sorted(maps.Keys(b.ids)) {
		b.setID(b.at(b.ids[id]), id)
	}
	for _, a := range b.actions {
		if at := a.idArgument(); at > 0 && b.withID(a.args[at]) == nil && !unknownNode.MatchString(a.failure()) {
			b.guessID(a, a.args[at])
		}
	}
}

func (b *builder) addHosts(a *action) {
	for i, addr := range a.addresses() {
		_, known := b.byAddr[parseAddress(addr)]
		if h := b.at(addr); i > 0 && !known && h == b.at(a.addr) { // another machine has the same port
			b.byAddr[parseAddress(addr)] = b.newHost(parseAddress(addr))
		}
	}
	if h := b.at(a.addr); h.stopped == nil && (a.stopsNode() || a.event != nil && a.event.kind == stop) {
		h.stopped = a
	}
	if a.is("CLUSTER MYID") && len(a.reply) > 0 && nodeID.MatchString(a.reply[0]) {
		b.setID(b.at(a.addr), strings.Trim(a.reply[0], `"`))
	}
}

func (b *builder) listHosts(l *listing) {
	var seen []*host
	for _, m := range l.members {
		h := b.withID(m.Name)
		if h == nil && m.Myself && l.asked != nil && b.byAddr[parseAddress(m.Addr)] == nil {
			h = b.byAddr[parseAddress(l.asked.addr)]
		}
		if h == nil {
			addr := parseAddress(m.Addr)
			if m.Myself && l.asked != nil && strings.HasPrefix(m.Addr, ":") { // it has not learned its address yet
				addr.ip = parseAddress(l.asked.addr).ip
			}
			h = b.at(addr.String())
			if slices.Contains(seen, h) || h.hasID && m.Name != m.Addr { // an old node at the same address
				h = b.newHost(addr)
			}
		}
		b.byID[m.Name], h.hasID, h.aliased = h, h.hasID || m.Name != m.Addr, true
		seen = append(seen, h)
	}
	for i, m := range l.members {
		if m.Myself && l.asked != nil {
			b.byAddr[parseAddress(l.asked.addr)] = seen[i]
		} else if m.Myself && b.myself == nil {
			b.myself = seen[i]
		}
		seen[i].listed, seen[i].aliased = true, m.Myself && l.asked != nil
	}
	if l.asked == nil || !l.asked.is("CLUSTER SLOTS", "CLUSTER SHARDS") {
		return
	}
	// The node that lists the cluster is one of its members, also if it is reached through a forwarded port.
	asked := parseAddress(l.asked.addr)
	if b.byAddr[asked] == nil && !slices.ContainsFunc(seen, func(h *host) bool { return h.addr.port == asked.port || !h.addr.mayBe(asked) }) {
		b.byAddr[asked] = seen[0]
	}
}

// guessID gives an id that the input does not explain to a node without one. A node does not name itself, except in SETSLOT NODE.
func (b *builder) guessID(a *action, id string) {
	var naming []*host
	for _, other := range b.actions {
		if at := other.idArgument(); at > 0 && other.args[at] == id && other.arg(3) != "NODE" && !other.is("CLUSTER REPLICAS", "CLUSTER SLAVES") {
			naming = append(naming, b.at(other.addr))
		}
	}
	candidates := slices.DeleteFunc(slices.Clone(b.hosts), func(h *host) bool { return h.hasID || slices.Contains(naming, h) })
	if len(candidates) == 0 {
		candidates = []*host{b.newHost(address{})}
	}
	// "<id-of-7001>" names its node.
	h := candidates[max(0, slices.IndexFunc(candidates, func(h *host) bool {
		return len(id) != idLength && h.addr.port != "" && strings.Contains(id, h.addr.port)
	}))]
	b.setID(h, id)
	b.guesses = append(b.guesses, guess{a.where, id, h})
}

// guess is an id that was given to a host without evidence.
type guess struct {
	where, id string
	host      *host
}

// separate keeps the nodes that the session introduces with CLUSTER MEET out of the cluster that it starts with.
func (b *builder) separate(initial []*host) {
	stay := slices.Clone(initial)
	for i, a := range b.actions {
		if !a.is("CLUSTER MEET") || a.dialed() == "" {
			continue
		}
		if len(stay) == 0 {
			stay = append(stay, b.at(a.addr))
		}
		for j, h := range []*host{b.at(a.addr), b.at(a.dialed())} {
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

// Above these sizes, the nodes that no command involves are left out of a cluster. A command that lists or counts the nodes involves all,
// as long as they fit on a machine.
const maxNodes, maxListed = 6, 24

func (b *builder) shrink() {
	lists := slices.ContainsFunc(b.actions, func(a *action) bool {
		return a.is("CLUSTER NODES", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER INFO", "CLUSTER LINKS")
	})
	if len(b.hosts) <= maxNodes || len(b.hosts) <= maxListed && (lists || len(b.listings) > 0 && b.listings[0].source == stated) {
		return
	}
	keep := map[*host]bool{}
	for _, a := range b.actions {
		for _, addr := range a.addresses() {
			keep[b.at(addr)] = true
		}
		if at := a.idArgument(); at > 0 {
			keep[b.withID(a.args[at])] = true
		}
	}
	for _, l := range b.listings {
		for _, m := range l.members {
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
		b.note("", "%d of %d nodes were left out, because no command is sent to them or names them", all-len(b.hosts), all)
	}
}
