package importer

import (
	"maps"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/slot"
)

// inference finds the roles and slots that the hosts have before the first command. For each role and slot the earliest evidence counts,
// and a listing beats a reply unless the cluster changed between them. Later evidence is left to [builder.reconcile].
type inference struct {
	*builder
	evidence []evidence
	// initial holds the hosts that are in the cluster at the start, according to the listings. settled holds the slots whose owner a listing shows before
	// any change.
	initial []*host
	settled slot.Set
	decided map[*host]bool   // the role is known
	owners  map[uint16]*host // the first owner of each slot, as the replies show it; nil if the slot starts unassigned
	// fromScratch is set if the cluster starts without slots.
	fromScratch bool
	slotless    []*host // the hosts that a command later makes replicas, so they start without slots
	// guessedPairs is set if the pairing of replicas and masters comes only from the layout that redis-cli --cluster create usually makes.
	guessedPairs bool
}

// evidence is an action with its claim, which may be empty.
type evidence struct {
	claim
	*session.Action
	hints session.Hint // the changes that all prose before the action mentions
}

func (b *builder) infer() {
	b.CollectListings()
	detectStandalone(b.Session)
	b.findHosts()
	in := &inference{builder: b, decided: map[*host]bool{}, owners: map[uint16]*host{}}
	in.gather()
	in.adoptListings()
	in.inferRoles()
	in.completeReplicas()
	if b.Standalone {
		return
	}
	in.inferOwners()
	in.distribute()
	in.followInfo()
	b.separate(in.initial)
	b.shrink()
	b.partial = b.servesPartially()
}

// gather keeps the actions that say something new about the cluster, or change it.
func (in *inference) gather() {
	w, seen := newWitness(&in.directory), map[claim]bool{}
	var hints session.Hint
	listings := in.Listings
	for i, a := range in.Actions {
		for ; len(listings) > 0 && listings[0].After <= i; listings = listings[1:] {
			hints |= listings[0].Hints
		}
		hints |= a.Hints
		c, isChange := w.claim(a), a.Event != nil || a.ChangesTopology() || a.Is("CLUSTER SETSLOT")
		if isChange || a.Hints != 0 {
			clear(seen)
		}
		_, replicas := shownReplicas(a)
		if isChange || replicas > 0 || a.Is("REPLICAOF", "SLAVEOF") || c.kind != 0 && !seen[c] {
			seen[c], in.evidence = true, append(in.evidence, evidence{c, a, hints})
		}
	}
}

// adoptListings applies the listings to the hosts in order of reliability, so that each overrides those before it. First come the listings made after a
// change, then the layout that redis-cli usually creates, then the listings made before any change, and last the user's --topology.
func (in *inference) adoptListings() {
	firstChange := slices.IndexFunc(in.Actions, func(a *session.Action) bool {
		return a.ChangesTopology() || a.Hints != 0 || a.StopsNode() || a.Event != nil && a.Event.Kind != session.EventStart
	})
	var later, usual, initial []*session.Listing
	hinted := false
	for _, l := range in.Listings {
		hinted = hinted || l.Hints != 0 || l.Asked != nil && l.Asked.Hints != 0
		switch {
		case l.Source == session.Assumed:
			usual = append(usual, l)
		case hinted || firstChange >= 0 && l.After > firstChange:
			later = append(later, l)
		default:
			initial = append(initial, l)
		}
	}
	for _, l := range slices.Backward(slices.Concat(initial, usual, later)) {
		in.adopt(l)
	}
	for _, l := range initial {
		for _, m := range l.Members {
			h := in.byID[m.Name]
			in.decided[h], in.settled = true, in.settled.Union(&m.Slots)
			if l == initial[0] {
				in.initial = append(in.initial, h)
			}
		}
	}
	for _, l := range usual {
		for _, m := range l.Members {
			in.initial = append(in.initial, in.byID[m.Name])
		}
		in.guessedPairs = len(later) == 0
		if len(later) > 0 {
			in.pairReplicas(later[0])
		}
	}
	for _, h := range in.hosts { // a chain of replicas comes from listings of different times
		if h.master != nil && h.master.master != nil {
			h.master = nil
		}
	}
}

// adopt gives the hosts the roles and slots of a listing.
func (in *inference) adopt(l *session.Listing) {
	for _, m := range l.Members {
		h := in.byID[m.Name]
		h.master, h.slots, h.failsLater = nil, slot.Set{}, h.failsLater || m.Failed
		if m.Master == "" {
			in.assign(m.Slots, h)
			continue
		}
		if in.withID(m.Master) == nil { // the listing shows only the replica
			in.setID(in.masterOf(h), m.Master)
		}
		if master := in.withID(m.Master); master != h {
			h.master = master
		}
	}
}

// masterOf returns a host that no listing shows, for a replica whose master is known only by its id.
func (in *inference) masterOf(replica *host) *host {
	if i := slices.IndexFunc(in.hosts, func(h *host) bool { return h != replica && !h.listed && !h.hasID }); i >= 0 {
		return in.hosts[i]
	}
	return in.newHost(session.Address{})
}

// pairReplicas takes from a later listing which master each replica follows, because redis-cli --cluster create does not always pair them in the same way.
func (in *inference) pairReplicas(l *session.Listing) {
	for _, m := range l.Members {
		slots := m.Slots
		if at := slices.IndexFunc(l.Members, func(o *reported.Member) bool { return o.Name == m.Master }); at >= 0 {
			slots = l.Members[at].Slots
		}
		if h := in.byID[m.Name]; h.master != nil && !in.decided[h] && !slots.Empty() && in.owner(firstSlot(slots)) != nil {
			h.master = in.owner(firstSlot(slots))
		}
	}
}

func firstSlot(slots slot.Set) uint16 { return uint16(slots.Next(0)) }

// inferRoles decides that each node which acts as a replica starts as one, unless a command in the input makes it a replica later.
func (in *inference) inferRoles() {
	owner := map[uint16]*host{} // the latest that a reply has shown
	for i, e := range in.evidence {
		h := in.at(e.Addr)
		switch before := owner[e.claim.slot]; {
		case e.Is("CLUSTER REPLICATE", "REPLICAOF", "SLAVEOF") && e.Failure() == "" && e.Arg(1) != "NO":
			if !in.decided[h] {
				h.master, in.slotless = nil, append(in.slotless, h)
			}
			in.decided[h] = true
		case e.Is("CLUSTER FAILOVER") && e.Failure() == "", e.Event != nil && e.Event.Kind == session.EventFailOver:
			in.makeReplica(h, nil)
		case e.kind == replicates:
			in.makeReplica(h, e.peer)
		case e.kind == leads && e.hints == 0:
			in.decided[h] = in.decided[h] || h.master == nil
		case e.kind == reads:
			in.inferReader(e, before, in.evidence[i:])
		case e.kind == owns && !in.Standalone:
			tookOver := e.hints&(session.HintFailOver|session.HintStop) != 0 && e.hints&session.HintMove == 0 || in.stopsBefore(before, i)
			if before != nil && before != e.host && tookOver && !slices.Contains(slices.Collect(maps.Values(owner)), e.host) {
				in.makeReplica(e.host, before)
			}
			owner[e.claim.slot] = e.host
		}
		if e.hints == 0 {
			in.adoptReplicas(e)
		}
	}
	for _, addr := range in.Replicas { // a caption such as "On the replica:" counts only without other evidence
		if h := in.at(addr); !h.listed {
			in.makeReplica(h, nil)
		}
	}
}

// stopsBefore reports whether the input stops the host h before the action of in.evidence[index]. h may be nil.
func (in *inference) stopsBefore(h *host, index int) bool {
	if h == nil || h.stopped == nil {
		return false
	}
	return slices.Index(in.Actions, h.stopped) < slices.Index(in.Actions, in.evidence[index].Action)
}

// inferReader finds the master of a node that served a slot after READONLY.
func (in *inference) inferReader(e evidence, owner *host, later []evidence) {
	isOwner := func(o evidence) bool { return (o.kind == owns || o.kind == mayOwn) && o.claim.slot == e.claim.slot }
	if i := slices.IndexFunc(later, isOwner); owner == nil && i >= 0 {
		owner = later[i].host
	}
	if i := slices.IndexFunc(in.evidence, isOwner); owner == nil && i >= 0 {
		owner = in.evidence[i].host
	}
	if owner == nil {
		owner = in.owner(e.claim.slot)
	}
	ownsAny := slices.ContainsFunc(in.evidence, func(o evidence) bool { return o.kind == owns && o.host == e.host })
	if owner != e.host && (owner != nil || in.AboutReplica && !ownsAny) {
		in.makeReplica(e.host, owner)
	}
}

// see records h, or its master, as the first owner of those slots whose first owner is not known yet. h is nil if the slots start unassigned.
func (in *inference) see(slots slot.Set, h *host) {
	if h != nil && h.master != nil {
		h = h.master
	}
	for s := range slots.All() {
		if _, seen := in.owners[s]; !seen && !in.settled.Has(s) {
			in.owners[s] = h
		}
	}
}

// inferOwners finds the first owner of each slot that a reply or a command concerns.
func (in *inference) inferOwners() {
	for _, e := range in.evidence {
		h, s := in.at(e.Addr), single(e.claim.slot)
		switch {
		case e.kind == owns && !slices.Contains(in.slotless, e.host), e.kind == migrates:
			in.undoFailover(e.claim)
			in.see(s, e.host)
		case e.kind == unassigned:
			in.fromScratch = in.fromScratch || len(in.owners) == 0 && len(in.initial) == 0
			in.see(s, nil)
		case e.Failure() != "":
		case e.Is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE"):
			slots := e.SlotArguments()
			in.fromScratch = in.fromScratch || len(in.owners) == 0 && in.settled.Empty() && !slots.Empty()
			in.see(slots, nil)
		case e.Is("CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"), e.Is("CLUSTER SETSLOT") && e.Arg(3) == "MIGRATING":
			in.see(e.SlotArguments(), h)
		case e.Is("CLUSTER SETSLOT") && e.Arg(3) == "IMPORTING" && e.IDArgument() > 0:
			in.see(e.SlotArguments(), in.withID(e.Args[4]))
		case e.Is("CLUSTER MIGRATION") && e.Arg(2) == "IMPORT":
			in.seeElsewhere(e.SlotArguments(), h)
		case e.Is("CLUSTER MIGRATESLOTS"):
			for _, export := range exportsOf(e.Action) {
				in.see(export.slots, h)
			}
		case e.Event != nil && e.Event.Kind >= session.EventStartMoving:
			in.seeElsewhere(e.Event.Slots, h)
		}
	}
	for _, e := range in.evidence { // weaker evidence, for the slots that are still unknown
		switch s := single(e.claim.slot); {
		case in.fromScratch, e.kind == 0:
		case e.kind == disowns, e.kind == imports:
			in.seeElsewhere(s, e.host)
		case (e.kind == mayOwn || e.kind == reads) && in.owner(e.claim.slot) == nil && !slices.Contains(in.slotless, e.host):
			in.see(s, e.host)
		}
	}
}

// undoFailover handles a claim that a host owns a slot, when a later listing shows the host as failed or as a replica of the slot's new master. A failover
// must have happened in between, so the host starts as the master, and the new master as its replica.
func (in *inference) undoFailover(c claim) {
	_, seen := in.owners[c.slot]
	winner := in.owner(c.slot)
	if !seen && winner != nil && !in.decided[c.host] && c.host.slots.Empty() && (c.host.master == winner || c.host.failsLater) {
		in.makeReplica(winner, c.host)
	}
}

// seeElsewhere records that slots do not start on h. Each gets another master as its first owner, unless a reply or a listing has already decided its
// owner.
func (in *inference) seeElsewhere(slots slot.Set, h *host) {
	for s := range slots.All() {
		if _, seen := in.owners[s]; !seen && !in.settled.Has(s) && (in.owner(s) == nil || in.owner(s) == h) {
			in.see(single(s), in.otherMaster(h))
		}
	}
}

func single(s uint16) (set slot.Set) {
	set.Add(s)
	return set
}

// otherMaster returns a master other than h that may have slots, and adds one if there is none.
func (in *inference) otherMaster(h *host) *host {
	if i := slices.IndexFunc(in.hosts, func(o *host) bool { return o != h && o.master == nil && !slices.Contains(in.slotless, o) }); i >= 0 {
		return in.hosts[i]
	}
	return in.newHost(session.Address{})
}

// distribute assigns the slots to the masters. A slot that neither a reply nor a listing says anything about goes to the owner of the nearest slot that a
// reply has shown.
func (in *inference) distribute() {
	info, hasInfo := in.firstInfo()
	assigned := in.assigned()
	free := slot.Full()
	free = free.Minus(&assigned)
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(in.owners)), func(s uint16) bool { return in.owners[s] == nil || assigned.Has(s) })
	isListed := slices.ContainsFunc(in.hosts, func(h *host) bool { return h.listed })
	switch {
	case in.fromScratch, hasInfo && info["cluster_slots_assigned"] == "0":
		in.assign(slot.Full(), nil)
	case isListed && !in.isCovered(info):
	case len(known) == 0 && !free.Empty():
		rest := in.otherMaster(nil)
		if i := slices.IndexFunc(in.hosts, func(h *host) bool { return !h.listed && h.master == nil }); i >= 0 {
			rest = in.hosts[i]
		} else if !assigned.Empty() {
			rest = in.newHost(session.Address{})
		}
		in.assign(free, rest)
	default:
		for i, s := range known {
			from := slot.Full()
			if i > 0 {
				from = slot.Set{}
				from.AddRange((known[i-1]+s)/2+1, slot.Count-1)
			}
			if i == 0 || in.owners[s] != in.owners[known[i-1]] {
				in.assign(from.Intersect(&free), in.owners[s])
			}
		}
	}
	for s, h := range in.owners {
		if in.owner(s) != h && (h == nil || h.master == nil) {
			in.assign(single(s), h)
		}
	}
}

// isCovered reports whether the input shows that all slots are assigned. A listing that lacks some slots is then only an excerpt.
func (in *inference) isCovered(info map[string]string) bool {
	if slices.ContainsFunc(in.evidence, func(e evidence) bool {
		return e.kind == unassigned || e.Is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE")
	}) {
		return false
	}
	if n, ok := info["cluster_slots_assigned"]; ok {
		return n == strconv.Itoa(slot.Count)
	}
	return slices.ContainsFunc(in.evidence, func(e evidence) bool { return e.kind >= owns && e.kind <= imports })
}

// firstInfo returns the first reply to CLUSTER INFO, unless nodes or slots have come or gone before it.
func (in *inference) firstInfo() (fields map[string]string, ok bool) {
	for _, a := range in.Actions {
		if a.ChangesTopology() && !a.Is("CLUSTER FAILOVER", "CLUSTER SETSLOT", "CLUSTER MIGRATION", "CLUSTER MIGRATESLOTS") {
			break
		}
		if a.Is("CLUSTER INFO") && a.Succeeded() {
			return reported.Fields(a.Reply), true
		}
	}
	return nil, false
}

// followInfo makes the cluster match the first reply to CLUSTER INFO. It adds the nodes that cluster_known_nodes counts and nothing else shows, unassigns
// the slots beyond cluster_slots_assigned, and gives slots to further masters until there are cluster_size of them.
func (in *inference) followInfo() {
	info, _ := in.firstInfo()
	count := func(name string) int {
		n, _ := strconv.Atoi(info["cluster_"+name]) // a missing field is zero, which changes nothing
		return n
	}
	var added []*host
	for len(in.hosts) < count("known_nodes") && count("known_nodes") <= maxListed {
		added = append(added, in.newHost(session.Address{}))
	}
	fixed := in.settled
	for s := range in.owners {
		fixed.Add(s)
	}
	assigned := in.assigned()
	if want := count("slots_assigned"); want > 0 {
		for s, n := uint16(slot.Count-1), assigned.Len(); n > want && s > 0; s-- {
			if assigned.Has(s) && !fixed.Has(s) {
				in.owner(s).slots.Remove(s)
				n--
			}
		}
	}
	masters := in.mastersWithSlots()
	for _, h := range in.hosts {
		switch {
		case len(masters) == 0, h.listed, h.master != nil, !h.slots.Empty(), slices.Contains(in.slotless, h):
		case len(masters) < count("size"):
			largest := slices.MaxFunc(masters, func(a, b *host) int { return a.slots.Len() - b.slots.Len() })
			in.assign(upperHalf(largest.slots.Minus(&fixed)), h)
			masters = append(masters, h)
		case slices.Contains(added, h):
			h.master = masters[slices.Index(added, h)%len(masters)]
		}
	}
	if len(added) > 0 {
		in.Note("", "CLUSTER INFO counts more nodes than the report shows; the roles and slots of the others are a guess")
	}
}

func upperHalf(slots slot.Set) (half slot.Set) {
	for _, s := range slices.Collect(slots.All())[slots.Len()/2:] {
		half.Add(s)
	}
	return half
}

// servesPartially reports whether a key was served although the session never assigns all slots.
func (b *builder) servesPartially() bool {
	assigned, served := b.assigned(), false
	for _, a := range b.Actions {
		if a.Is("CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE") {
			added := a.SlotArguments()
			assigned = assigned.Union(&added)
		}
		kind, _, _ := a.Redirect()
		served = served || (a.Succeeded() || kind != "") && len(a.Keys()) > 0
	}
	return served && assigned.Len() < slot.Count
}
