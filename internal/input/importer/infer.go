package importer

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/slot"
)

var (
	redirectError = regexp.MustCompile(`^(?:ERR )?(MOVED|ASK) (\d+) (\S+)`)
	unknownNode   = regexp.MustCompile(`(?i)unknown node|don't know about node`)
	nodeID        = regexp.MustCompile(`^"?(\w{40})"?$`)
)

// redirect returns the redirect that the input shows as the reply. kind is empty if there is none.
func (a *action) redirect() (kind string, s uint16, addr string) {
	if m := redirectError.FindStringSubmatch(a.failure()); m != nil {
		if n, err := strconv.Atoi(m[2]); err == nil && n < slot.Count {
			return m[1], uint16(n), m[3]
		}
	}
	return "", 0, ""
}

// slot returns the slot of the command's keys. ok is false if it has none, or several.
func (a *action) slot() (s uint16, ok bool) {
	c, argv := a.command()
	if c == nil {
		return 0, false
	}
	for i, k := range c.RoutingKeys(argv, nil) {
		if i > 0 && slot.Of(argv[k.Pos]) != s {
			return 0, false
		}
		s, ok = slot.Of(argv[k.Pos]), true
	}
	return s, ok
}

// slotArguments returns the slots that a CLUSTER subcommand names. It is empty if Redis would refuse them.
func (a *action) slotArguments() (slots slot.Set) {
	args, ranges := a.args[2:], strings.HasSuffix(a.name(), "RANGE")
	if a.is("CLUSTER SETSLOT") {
		args = args[:min(1, len(args))]
	} else if a.is("CLUSTER MIGRATION") && a.arg(2) == "IMPORT" {
		args, ranges = args[1:], true
	}
	for i := 0; i < len(args); i++ {
		text := args[i]
		if ranges && i+1 < len(args) {
			i++
			text += "-" + args[i]
		}
		lo, hi, err := slot.ParseRange(text)
		if err != nil || ranges != strings.Contains(text, "-") {
			return slot.Set{}
		}
		slots.AddRange(lo, hi)
	}
	return slots
}

// idArgument returns the index of the argument that is a node id, or 0.
func (a *action) idArgument() int {
	switch {
	case a.is("CLUSTER SETSLOT") && len(a.args) > 4:
		return 4
	case a.is("CLUSTER REPLICATE", "CLUSTER FORGET", "CLUSTER REPLICAS", "CLUSTER SLAVES", "CLUSTER COUNT-FAILURE-REPORTS") &&
		len(a.args) > 2:
		return 2
	case a.is("DEBUG CLUSTERLINK") && len(a.args) > 4 && a.arg(4) != "ALL":
		return 4
	}
	return 0
}

// hostArgument returns the index of the host that the command makes a server dial, or 0. The port follows it.
func (a *action) hostArgument() int {
	at := 0
	switch {
	case a.is("MIGRATE"), a.is("REPLICAOF", "SLAVEOF") && a.arg(1) != "NO":
		at = 1
	case a.is("CLUSTER MEET"), a.is("FAILOVER") && a.arg(1) == "TO":
		at = 2
	}
	if at >= len(a.args) {
		return 0
	}
	return at
}

// dialed returns the address that the command makes a server dial, or "" if it has none or one that Redis refuses.
func (a *action) dialed() string {
	at := a.hostArgument()
	if at == 0 || at+1 >= len(a.args) || a.is("CLUSTER MEET") && a.failure() != "" {
		return ""
	}
	port := a.args[at+1]
	if n, err := strconv.ParseUint(port, 10, 16); (err != nil || n == 0) && !placeholder.MatchString(port) &&
		!strings.HasPrefix(port, "$") {
		return ""
	}
	return a.args[at] + ":" + port
}

func (a *action) changesTopology() bool {
	return a.failure() == "" && (a.is("CLUSTER SETSLOT") && a.arg(3) == "NODE" || a.is("CLUSTER MIGRATION") && a.arg(2) == "IMPORT" ||
		a.is("CLUSTER MEET", "CLUSTER REPLICATE", "CLUSTER FAILOVER", "CLUSTER FORGET", "CLUSTER RESET", "CLUSTER FLUSHSLOTS",
			"CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"))
}

// infer finds the hosts of the session, and the roles and slots that they have before its first command.
func (b *builder) infer() {
	for i, a := range b.actions {
		if a.is("CLUSTER SLOTS") {
			if l := slotsListing(a.reply, i+1); len(l.members) > 0 {
				b.listings = append(b.listings, l)
			}
		}
	}
	b.findHosts()
	var base *listing
	for _, l := range b.listings {
		if base == nil || base.assumed && b.isInitial(l) {
			base = l
		}
	}
	if base != nil {
		b.adopt(base)
	}
	if base == nil || !b.isInitial(base) {
		b.inferRoles()
		b.inferSlots()
		base = &listing{}
	}
	b.separate(base)
	b.shrink()
	b.partial = b.servesPartially()
}

// servesPartially reports whether a key was served although the session never assigns all slots.
func (b *builder) servesPartially() bool {
	var assigned slot.Set
	for _, h := range b.hosts {
		assigned = assigned.Union(&h.slots)
	}
	served := false
	for _, a := range b.actions {
		if a.is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE") {
			added := a.slotArguments()
			assigned = assigned.Union(&added)
		}
		_, hasKeys := a.slot()
		served = served || hasKeys && len(a.reply) > 0 && a.failure() == ""
	}
	return served && assigned.Len() < slot.Count
}

// isInitial reports whether a listing shows the cluster before any command changed it.
func (b *builder) isInitial(l *listing) bool {
	return !slices.ContainsFunc(b.actions[:l.after], (*action).changesTopology)
}

func (b *builder) findHosts() {
	ports := map[string]bool{}
	for _, a := range b.actions {
		_, _, to := a.redirect()
		for _, addr := range []string{a.addr, to, a.dialed()} {
			ports[parseAddress(addr).port] = true
		}
	}
	delete(ports, "")
	for _, l := range b.listings {
		for _, m := range l.members {
			ports[parseAddress(m.addr).port] = true
		}
	}
	b.portsDiffer = len(ports) > 1
	for _, l := range b.listings {
		b.listHosts(l)
	}
	for _, a := range b.actions {
		h := b.at(a.addr)
		if _, _, to := a.redirect(); to != "" {
			b.at(to)
		}
		if to := a.dialed(); to != "" {
			b.at(to)
		}
		if a.is("CLUSTER MYID") && len(a.reply) > 0 && nodeID.MatchString(a.reply[0]) {
			b.setID(h, strings.Trim(a.reply[0], `"`))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(b.ids)) {
		b.setID(b.at(b.ids[id]), id)
	}
	for _, a := range b.actions {
		if at := a.idArgument(); at > 0 && b.byID[a.args[at]] == nil && !unknownNode.MatchString(a.failure()) {
			b.guessID(a, a.args[at])
		}
	}
}

func (b *builder) listHosts(l *listing) {
	var seen []*host
	for _, m := range l.members {
		h := b.byID[m.Name]
		if h == nil {
			if h = b.at(m.addr); slices.Contains(seen, h) { // an old node at the same address
				h = b.newHost(h.addr)
			}
			b.byID[m.Name], h.hasID = h, h.hasID || m.Name != m.addr
		}
		seen = append(seen, h)
	}
	for _, m := range l.members {
		if m.myself && l.asked != "" {
			b.byAddr[parseAddress(l.asked)] = b.byID[m.Name]
		} else if m.myself && b.myself == nil {
			b.myself = b.byID[m.Name]
		}
	}
}

// guessID gives an id that the input does not explain to a node without one. A node does not name itself, except in SETSLOT NODE.
func (b *builder) guessID(a *action, id string) {
	var naming []*host
	for _, other := range b.actions {
		if at := other.idArgument(); at > 0 && other.args[at] == id && other.arg(3) != "NODE" {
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

// adopt gives the hosts the roles and slots of a listing.
func (b *builder) adopt(l *listing) {
	opened := slices.ContainsFunc(b.actions[:l.after], func(a *action) bool { return a.is("CLUSTER SETSLOT") })
	for _, m := range l.members {
		h := b.byID[m.Name]
		if m.down {
			b.note("", "the node at %s had failed, but starts healthy; add kill and a wait if that matters", m.addr)
		}
		if master := b.byID[m.Master]; master != nil && master != h {
			h.master = master
			continue
		}
		b.assign(m.Slots, h)
		for s, id := range m.Migrating {
			if peer := b.byID[id]; peer != nil && !opened {
				h.migrating[s] = peer
			}
		}
		for s, id := range m.Importing {
			if peer := b.byID[id]; peer != nil && !opened {
				h.importing[s] = peer
			}
		}
	}
	for _, h := range b.hosts { // Redis has no chains of replicas
		if h.master != nil && h.master.master != nil {
			h.master = nil
		}
	}
}

// inferRoles makes a replica of each node that acts as one, unless a command of the session does that.
func (b *builder) inferRoles() {
	decided := map[*host]bool{}
	for _, a := range b.actions {
		h := b.at(a.addr)
		isReplica := a.is("CLUSTER FAILOVER") && a.failure() == "" || a.is("INFO") && slices.Contains(a.reply, "role:slave") ||
			a.is("ROLE") && slices.Contains(a.reply, `1) "slave"`)
		switch {
		case decided[h]:
		case a.is("CLUSTER REPLICATE") && a.failure() == "":
			decided[h], h.master = true, nil
			b.slotless = append(b.slotless, h)
		case isReplica && h.master == nil:
			decided[h] = true
			i := slices.IndexFunc(b.hosts, func(o *host) bool { return o.master == h }) // a later listing shows its old master
			if i >= 0 {
				b.promote(b.hosts[i])
			} else if i = slices.IndexFunc(b.hosts, func(o *host) bool { return o != h && o.master == nil && !decided[o] }); i >= 0 {
				h.master = b.hosts[i]
			} else {
				h.master = b.newHost(address{})
			}
			b.assign(h.slots, h.master)
		}
	}
}

// inferSlots gives each slot to the node that the replies show as its first owner. Other slots go with the nearest such slot.
func (b *builder) inferSlots() {
	owners := map[uint16]*host{} // nil: it starts unassigned
	see := func(slots slot.Set, h *host) {
		if h != nil && h.master != nil {
			h = h.master
		}
		for s := range slots.All() {
			if _, seen := owners[s]; !seen {
				owners[s] = h
			}
		}
	}
	fromScratch := false // the session assigns the slots itself
	relaxed := map[[2]string]bool{}
	for _, a := range b.actions {
		h, conn := b.at(a.addr), [2]string{a.addr, a.conn}
		kind, redirected, to := a.redirect()
		keySlot, hasKeys := a.slot()
		switch failure := a.failure(); {
		case kind == "MOVED":
			see(single(redirected), b.at(to))
		case kind == "ASK":
			if _, seen := owners[redirected]; !seen && b.at(to) != h {
				h.migrating[redirected], b.at(to).importing[redirected] = b.at(to), h
			}
			see(single(redirected), h)
		case strings.Contains(failure, "Hash slot not served") && len(owners) == 0:
			fromScratch = true
		case a.is("ASKING", "READONLY"):
			relaxed[conn] = true
		case hasKeys && !a.follows && !relaxed[conn] && !strings.HasPrefix(failure, "CLUSTERDOWN") && !fromScratch &&
			!slices.Contains(b.slotless, h):
			see(single(keySlot), h)
		case failure != "":
		case a.is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE"):
			slots := a.slotArguments()
			fromScratch = fromScratch || len(owners) == 0 && !slots.Empty()
			see(slots, nil)
		case a.is("CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"), a.is("CLUSTER SETSLOT") && a.arg(3) == "MIGRATING":
			see(a.slotArguments(), h)
		case a.is("CLUSTER SETSLOT") && a.arg(3) == "IMPORTING" && a.idArgument() > 0:
			see(a.slotArguments(), b.byID[a.args[4]])
		case a.is("CLUSTER MIGRATION") && a.arg(2) == "IMPORT":
			see(a.slotArguments(), b.otherMaster(h))
		}
	}
	b.distribute(owners, fromScratch)
}

func single(s uint16) (set slot.Set) {
	set.Add(s)
	return set
}

// otherMaster returns a master other than h that may have slots, and adds one if there is none.
func (b *builder) otherMaster(h *host) *host {
	if i := slices.IndexFunc(b.hosts, func(o *host) bool { return o != h && o.master == nil && !slices.Contains(b.slotless, o) }); i >= 0 {
		return b.hosts[i]
	}
	return b.newHost(address{})
}

func (b *builder) distribute(owners map[uint16]*host, fromScratch bool) {
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(owners)), func(s uint16) bool { return owners[s] == nil })
	listed := slices.ContainsFunc(b.hosts, func(h *host) bool { return !h.slots.Empty() })
	switch {
	case fromScratch:
		b.assign(slot.Full(), nil)
	case listed:
	case len(known) == 0:
		b.assign(slot.Full(), b.otherMaster(nil))
	default:
		for i, s := range known {
			var from slot.Set
			if i == 0 {
				from = slot.Full()
			} else if owners[s] != owners[known[i-1]] {
				from.AddRange((known[i-1]+s)/2+1, slot.Count-1)
			}
			b.assign(from, owners[s])
		}
	}
	for s, h := range owners {
		if b.owner(s) != h {
			b.assign(single(s), h)
		}
	}
}

// separate keeps the nodes that the session introduces with CLUSTER MEET out of the cluster that it starts with.
func (b *builder) separate(initial *listing) {
	var stay []*host
	for _, m := range initial.members {
		stay = append(stay, b.byID[m.Name])
	}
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

// maxNodes is the size of a cluster above which nodes that no command involves are left out.
const maxNodes = 6

func (b *builder) shrink() {
	if len(b.hosts) <= maxNodes {
		return
	}
	keep := map[*host]bool{}
	for _, a := range b.actions {
		_, _, to := a.redirect()
		for _, addr := range []string{a.addr, to, a.dialed()} {
			keep[b.byAddr[parseAddress(addr)]] = true
		}
		if keep[b.at(a.addr)] = true; a.idArgument() > 0 {
			keep[b.byID[a.args[a.idArgument()]]] = true
		}
	}
	for _, h := range b.hosts {
		for _, peer := range slices.Concat(slices.Collect(maps.Values(h.migrating)), slices.Collect(maps.Values(h.importing))) {
			keep[h], keep[peer] = true, true
		}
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
		b.note("", "%d of %d nodes were left out, because no command involves them", all-len(b.hosts), all)
	}
}
