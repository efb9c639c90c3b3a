package importer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// happen writes the steps of an event.
func (b *builder) happen(a *session.Action) {
	h, e := b.at(a.Addr), a.Event
	switch {
	case e.Kind == session.EventStart:
		if h.down {
			b.restart(h)
		}
	case h.down:
		b.Note(a.Where, "skipped: node %s is stopped", h.name)
	case e.Kind == session.EventStop:
		b.stop(h)
	case e.Kind == session.EventFailOver && h.master != nil:
		b.failOver("", h)
	case e.Kind == session.EventFailOver, h.master != nil:
		b.Note(a.Where, "skipped: node %s has the wrong role for that; give the cluster with --topology", h.name)
	case e.Kind == session.EventMove:
		b.move(e.Slots.Minus(&h.slots), h)
	default:
		for s := range e.Slots.All() {
			if from := b.owner(s); from != nil && from != h {
				b.open(s, from, h)
			}
		}
	}
}

func (b *builder) stop(h *host) {
	b.settle()
	b.replicate(h)
	b.step("kill", h.name)
	h.down, h.noticed = true, false
	b.done |= session.HintStop
}

func (b *builder) restart(h *host) {
	b.step("restart", h.name)
	h.down, h.awaited, b.unsettled[h] = false, 0, len(b.group(h)) > 1
	clear(h.migrating)
	clear(h.importing)
	b.done |= session.HintStart
}

// failOver writes the steps that promote the replica h. where is the place in the input that implies the failover, or empty if the user asked for it with
// a "slotdiff:" line.
func (b *builder) failOver(where string, h *host) {
	old := h.master
	if where != "" {
		b.Note(where, "the report does not show how node %s took over from node %s; the case fails over here", h.name, old.name)
		if !old.down && b.Hints&session.HintStop != 0 && !b.isUsedLater(old) && b.Hints&session.HintStart == 0 {
			b.stop(old)
		}
	}
	b.settle()
	words := []any{"CLUSTER", "FAILOVER"}
	switch {
	case !b.hasMajority():
		words = append(words, "TAKEOVER")
	case old.down:
		words = append(words, "FORCE")
	}
	b.step(h.name, words...)
	b.promoted(h)
	b.settle()
}

// promoted records that the replica h becomes a master, and adds a wait for that. A previous step must have started the failover.
func (b *builder) promoted(h *host) {
	old := h.master
	b.promote(h)
	b.wait(h, "INFO replication | role", "role:master")
	b.unsettled[h] = true
	for _, o := range b.hosts {
		if o.master == h {
			b.unsettled[o] = true
		}
	}
	delete(b.unreplicated, old)
	b.done |= session.HintFailOver
}

// hasMajority reports whether most masters are up.
func (b *builder) hasMajority() bool {
	masters := b.mastersWithSlots()
	all := len(masters)
	return len(slices.DeleteFunc(masters, func(h *host) bool { return h.down })) > all/2
}

// The node timeout while a case waits for a failure to be noticed, and Redis's default, in milliseconds.
const shortTimeout, defaultTimeout = "2000", "15000"

// awaitFailure adds steps that wait until the running nodes have marked the stopped ones as failing. It shortens the node timeout for the wait, and sets
// cluster-replica-no-failover on the stopped nodes' replicas, so that none takes over.
func (b *builder) awaitFailure() {
	if !slices.ContainsFunc(b.hosts, func(h *host) bool { return h.down && !h.noticed }) {
		return
	}
	flag := ",fail?"
	if b.hasMajority() {
		flag = ",fail "
	}
	running := slices.DeleteFunc(slices.Clone(b.hosts), func(h *host) bool { return h.down })
	for _, h := range running {
		if h.master != nil && h.master.down {
			b.step(h.name, "CONFIG", "SET", "cluster-replica-no-failover", "yes")
		}
	}
	for _, h := range running {
		b.step(h.name, "CONFIG", "SET", "cluster-node-timeout", shortTimeout)
	}
	for _, h := range running {
		var members []string
		for _, o := range b.group(h) {
			line := o.ref("id").String() + " <any>"
			if o.down {
				line += flag + "<any>"
			}
			members = append(members, line)
		}
		slices.Sort(members)
		b.wait(h, "snapshot members", members...)
	}
	for _, h := range running {
		b.step(h.name, "CONFIG", "SET", "cluster-node-timeout", cmp.Or(h.directive("cluster-node-timeout"), defaultTimeout))
	}
	for _, h := range b.hosts {
		h.noticed = h.down
		if len(b.unsettled) == 0 { // the cluster may be down now
			h.awaited = 0
		}
	}
}

// open starts the migration of a slot with CLUSTER SETSLOT IMPORTING and MIGRATING. It skips a node to which the input itself has sent CLUSTER SETSLOT for
// that slot.
func (b *builder) open(s uint16, from, to *host) {
	b.setSlot(to, s, "IMPORTING", from)
	b.setSlot(from, s, "MIGRATING", to)
}

func (b *builder) setSlot(h *host, s uint16, state string, peer *host) {
	open := h.migrating
	if state == "IMPORTING" {
		open = h.importing
	}
	if open[s] != peer && !h.handled.Has(s) && !h.down && peer.name != "" {
		b.settle()
		b.step(h.name, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), state, peer.ref("id"))
		open[s] = peer
		b.done |= session.HintMove
	}
}

// migrate adds a MIGRATE step that moves keys from one host to another. It leaves out any key that the case has not written on the source.
func (b *builder) migrate(s uint16, from, to *host, keys []string) {
	words := []any{"MIGRATE", to.ref("ip"), to.ref("port"), "", "0", "5000", "KEYS"}
	fixed := len(words)
	for _, key := range keys {
		if b.written[s][key] == from {
			b.written[s][key], words = to, append(words, key)
		}
	}
	if len(words) > fixed && !from.down && !to.down {
		b.step(from.name, words...)
	}
}

// move writes the steps that give slots to the master to. If there are several slots, those without keys are not migrated one by one, because there may be
// thousands. The master claims them with ADDSLOTSRANGE and BUMPEPOCH instead.
func (b *builder) move(slots slot.Set, to *host) {
	b.settle()
	var empty slot.Set
	before := b.mastersWithSlots()
	for s := range slots.All() {
		from := b.owner(s)
		if from == nil || from.down || slots.Len() > 1 && len(b.written[s]) == 0 && from.migrating[s] == nil {
			empty.Add(s)
			continue
		}
		b.open(s, from, to)
		b.migrate(s, from, to, slices.Sorted(maps.Keys(b.written[s])))
		for _, h := range []*host{to, from} {
			if h == to || from.slots.Len() > 1 { // a master that loses its last slot becomes a replica, which refuses SETSLOT
				b.step(h.name, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "NODE", to.ref("id"))
			}
		}
		delete(from.migrating, s)
		delete(to.importing, s)
		b.assign(single(s), to)
	}
	if !empty.Empty() {
		assigned := b.assigned()
		b.step(to.name, "MULTI")
		if taken := empty.Intersect(&assigned); !taken.Empty() {
			b.step(to.name, "CLUSTER", "DELSLOTSRANGE", rangeWords(taken))
		}
		b.step(to.name, "CLUSTER", "ADDSLOTSRANGE", rangeWords(empty))
		b.step(to.name, "CLUSTER", "BUMPEPOCH")
		b.step(to.name, "EXEC")
		b.assign(empty, to)
	}
	b.demoteEmptied(before, to)
	b.unsettled[to] = true
	b.done |= session.HintMove
	b.settle()
}

// demoteEmptied makes a master that has lost its last slot a replica of the one that took it, as Redis does.
func (b *builder) demoteEmptied(masters []*host, to *host) {
	for _, h := range b.hosts {
		if m := cmp.Or(h.master, h); slices.Contains(masters, m) && m.slots.Empty() && h.directive("cluster-allow-replica-migration") != "no" {
			h.master, b.unsettled[h] = to, true
		}
	}
}

func rangeWords(slots slot.Set) (words []scenario.Word) {
	for lo, hi := range slots.Ranges() {
		words = append(words, scenario.Words(strconv.Itoa(int(lo)), strconv.Itoa(int(hi)))...)
	}
	return words
}

// track updates the builder's model of the cluster for a command that changes the topology. h is the host that got the command.
func (b *builder) track(a *session.Action, h *host) {
	var named *host
	if at := a.IDArgument(); at > 0 {
		named = b.withID(a.Args[at])
	}
	switch a.Name() {
	case "CLUSTER MEET":
		if a.Dialed() != "" {
			for _, other := range b.group(b.at(a.Dialed())) {
				other.group = h.group
			}
			b.unsettled[h] = true
		}
	case "CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER MIGRATION":
		if slots := a.SlotArguments(); !slots.Empty() {
			b.assign(slots, h)
			b.unsettled[h] = true
			b.done |= session.HintMove
		}
	case "CLUSTER MIGRATESLOTS":
		b.trackExports(a, h)
	case "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE":
		if slots := a.SlotArguments(); !slots.Empty() {
			b.assign(slots, nil)
			h.awaited, b.diverged = 0, true
		}
	case "CLUSTER FLUSHSLOTS", "CLUSTER RESET":
		h.slots, h.master, h.awaited, b.diverged = slot.Set{}, nil, 0, b.diverged || len(b.group(h)) > 1
	case "CLUSTER FORGET":
		b.diverged = b.diverged || named != nil
	case "CLUSTER REPLICATE":
		if named != nil && named != h && h.slots.Empty() && named.master == nil && named.group == h.group {
			h.master = named
			b.unsettled[h] = true
		}
	case "REPLICAOF", "SLAVEOF":
		if b.Standalone {
			h.master = nil
			if to := a.Dialed(); to != "" && b.at(to) != h {
				h.master, b.unsettled[h] = b.at(to), true
			}
		}
	case "CLUSTER FAILOVER":
		if h.master != nil && (a.Arg(2) == "TAKEOVER" || b.hasMajority() && (!h.master.down || a.Arg(2) == "FORCE")) {
			b.promoted(h)
		}
	case "CLUSTER SETSLOT":
		b.trackSlot(a, h, named)
	}
}

func (b *builder) trackSlot(a *session.Action, h, named *host) {
	slots := a.SlotArguments()
	h.handled = h.handled.Union(&slots)
	b.done |= session.HintMove
	for s := range slots.All() {
		delete(h.migrating, s)
		delete(h.importing, s)
		switch {
		case named == nil:
		case a.Arg(3) == "MIGRATING":
			h.migrating[s] = named
		case a.Arg(3) == "IMPORTING":
			h.importing[s] = named
		case a.Arg(3) == "NODE" && named == h: // only the new owner's claim spreads by gossip
			b.assign(slots, h)
			b.unsettled[h] = true
		}
	}
}
