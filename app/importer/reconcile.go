package importer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/slot"
)

// reconcile compares what an action's reply says about the cluster with the cluster that the steps so far have built. If they differ and the report
// explains why, for example by mentioning a failover, it adds the steps that the report leaves out. Otherwise it adds a note on the contradiction, because
// that may be the bug.
func (b *builder) reconcile(a *session.Action) {
	b.Hints |= a.Hints
	if a.Listing != nil {
		b.reconcileListing(a.Listing)
	}
	c := b.witness.claim(a)
	if c.kind == replicates {
		defer b.reconcileLink(a, c.host) // once the host has its role
	}
	if c.kind == 0 || b.Standalone || b.diverged {
		return
	}
	h, owner := c.host, b.owner(c.slot)
	if kind, named, _ := a.Redirect(); kind != "" && named != c.slot {
		b.Note(a.Where, "the redirect names slot %d, but the key is in slot %d; the report may have changed the key", named, c.slot)
	}
	switch c.kind {
	case owns:
		b.reconcileOwner(a, c)
	case reads:
		if owner != h && owner != h.master {
			b.contradict(a.Where, "node %s serves slot %d after READONLY, but %s", h.name, c.slot, whose(owner))
		}
	case migrates:
		if owner != h && !b.isHandled(c.slot) {
			b.contradict(a.Where, "node %s is moving slot %d, but %s", h.name, c.slot, whose(owner))
		} else if !h.handled.Has(c.slot) {
			b.reconcileMove(a, h, c.peer, c.slot)
		}
	case imports:
		if owner != nil && owner != h && h.master == nil && !h.handled.Has(c.slot) {
			b.reconcileMove(a, owner, h, c.slot)
		}
	case leads:
		b.reconcileRole(a.Where, h, nil, true)
	case replicates:
		b.reconcileRole(a.Where, h, c.peer, false)
	case isDown:
		b.reconcileDown(a, h)
	}
}

func whose(owner *host) string {
	if owner == nil {
		return "no node has it"
	}
	return "it belongs to node " + owner.name
}

func (b *builder) contradict(where, format string, args ...any) {
	b.Note(where, "this contradicts the rest of the report: %s. That is the bug, or a step is missing", fmt.Sprintf(format, args...))
}

// isHandled reports whether the session's own commands have changed a slot, so that the nodes may disagree about it.
func (b *builder) isHandled(s uint16) bool {
	return slices.ContainsFunc(b.hosts, func(h *host) bool { return h.handled.Has(s) })
}

func (b *builder) reconcileOwner(a *session.Action, c claim) {
	asked, owner := b.at(a.Addr), b.owner(c.slot)
	kind, _, _ := a.Redirect()
	switch {
	case kind != "" && asked.migrating[c.slot] == c.host && b.next != nil && b.next.Redirected: // redis-cli prints ASK like MOVED
		a.Reply = []string{strings.Replace(a.Reply[0], "MOVED", "ASK", 1)}
		if !asked.handled.Has(c.slot) {
			b.reconcileMove(a, asked, c.host, c.slot)
		}
	case kind != "" && asked == c.host:
		b.contradict(a.Where, "node %s redirects to itself", asked.name)
	case owner == c.host, b.isHandled(c.slot) && b.Hints == 0:
	case owner != nil && c.host.master == owner && b.explainsFailover(c.host):
		b.failOver(a.Where, c.host)
	case owner != nil && c.host.master == nil && (b.Hints&session.HintMove != 0 || owner.migrating[c.slot] == c.host && kind != ""):
		b.Note(a.Where, "the report does not show how slot %d moved to node %s; the case moves it here", c.slot, c.host.name)
		b.move(single(c.slot), c.host)
	default:
		b.contradict(a.Where, "slot %d is on node %s, but %s", c.slot, c.host.name, whose(owner))
	}
}

// reconcileMove starts the migration of slot s, and migrates the keys that the reply shows to have left the host from. to is nil if the reply does not
// name the destination.
func (b *builder) reconcileMove(a *session.Action, from, to *host, s uint16) {
	if to == nil {
		to = from.migrating[s]
	}
	if i := slices.IndexFunc(b.hosts, func(h *host) bool { return h != from && h.master == nil }); to == nil && i >= 0 {
		to = b.hosts[i]
	}
	if to == nil || to == from || to.master != nil {
		b.contradict(a.Where, "slot %d is moving, but no other master can take it", s)
		return
	}
	if from.migrating[s] != to && !from.handled.Has(s) {
		b.Note(a.Where, "the report does not show how slot %d began to move to node %s; the case starts that here", s, to.name)
	}
	b.open(s, from, to)
	keys := a.Keys()
	switch {
	case len(keys) == 0, a.Succeeded() && a.Reply[0] == "(nil)":
	case strings.HasPrefix(a.Failure(), "TRYAGAIN"): // TRYAGAIN means that only some of the keys have moved
		b.migrate(s, from, to, keys[:1])
	default:
		b.migrate(s, from, to, keys)
	}
}

func (b *builder) explainsFailover(replica *host) bool {
	return replica.master.down || b.Hints&(session.HintFailOver|session.HintStop) != 0
}

// reconcileRole checks that h is a master if isMaster is set, and otherwise a replica of master, which is nil if the input does not name it. If h has
// another role, it adds a failover or notes the contradiction.
func (b *builder) reconcileRole(where string, h, master *host, isMaster bool) {
	if i := slices.IndexFunc(b.hosts, func(o *host) bool { return o.master == h }); !isMaster && master == nil && i >= 0 {
		master = b.hosts[i]
	}
	switch {
	case isMaster && h.master == nil, !isMaster && h.master != nil && (master == nil || master == h.master):
	case isMaster && b.explainsFailover(h):
		b.failOver(where, h)
	case isMaster:
		b.contradict(where, "node %s is a master, but it is a replica of node %s", h.name, h.master.name)
	case master != nil && master.master != nil && (master.master == h || master.master == h.master) && b.explainsFailover(master):
		b.failOver(where, master)
	case master != nil:
		b.contradict(where, "node %s is a replica of node %s, which no step has made it", h.name, master.name)
	default:
		b.contradict(where, "node %s is a replica, but it is a master", h.name)
	}
}

// reconcileDown handles a reply that says that the cluster is down. If every slot is assigned, a master must have failed. It then stops one that gets no
// later command, unless one is stopped already, and waits until the others have noticed.
func (b *builder) reconcileDown(a *session.Action, h *host) {
	assigned, masters := b.assigned(), b.mastersWithSlots()
	if assigned.Len() < slot.Count || slices.ContainsFunc(masters, func(m *host) bool { return m.group != h.group }) {
		return
	}
	if !slices.ContainsFunc(masters, func(m *host) bool { return m.down }) {
		masters = slices.DeleteFunc(masters, func(m *host) bool { return m == h || b.isUsedLater(m) })
		if len(masters) == 0 {
			b.contradict(a.Where, "the cluster is down, but every master is up")
			return
		}
		victim := masters[len(masters)-1]
		if s, ok := a.Slot(); ok && slices.Contains(masters, b.owner(s)) {
			victim = b.owner(s)
		}
		b.Note(a.Where, "the report does not show why the cluster is down; the case stops node %s here", victim.name)
		b.stop(victim)
	}
	b.awaitFailure()
}

func (b *builder) isUsedLater(h *host) bool {
	return slices.ContainsFunc(b.remaining, func(a *session.Action) bool { return a.Event == nil && !connectionWasLost(a) && b.at(a.Addr) == h })
}

func (b *builder) reconcileListing(l *session.Listing) {
	b.Hints |= l.Hints
	if l.Source == session.Assumed || b.diverged || b.Standalone {
		return
	}
	members := slices.DeleteFunc(slices.Clone(l.Members), func(m *reported.Member) bool { return b.byID[m.Name].name == "" })
	for _, m := range members {
		switch h := b.byID[m.Name]; {
		case m.Failed && !h.down && !m.Myself && !(b.isUsedLater(h) && b.Hints&session.HintStop == 0):
			b.Note(l.Where, "node %s has failed here, so the case stops it", h.name)
			b.stop(h)
		case m.Failed && !h.down:
			b.contradict(l.Where, "node %s has failed, but it gets commands later", h.name)
		case !m.Failed && h.down && (b.Hints&session.HintStart != 0 || m.Master != "" && h.noticed):
			b.Note(l.Where, "node %s is back here, so the case starts it", h.name)
			b.restart(h)
		}
	}
	for _, m := range members {
		if m.Master == "" && !m.Slots.Empty() {
			b.reconcileRole(l.Where, b.byID[m.Name], nil, true)
		}
	}
	for _, m := range members {
		b.reconcileMember(l.Where, m)
	}
	if slices.ContainsFunc(members, func(m *reported.Member) bool { return m.Failed }) {
		b.awaitFailure()
	}
}

func (b *builder) reconcileMember(where string, m *reported.Member) {
	h := b.byID[m.Name]
	if master := b.withID(m.Master); master != nil && master.name != "" {
		b.reconcileRole(where, h, master, false)
	}
	gained := m.Slots.Minus(&h.slots)
	for _, o := range b.hosts {
		gained = gained.Minus(&o.handled)
	}
	switch {
	case gained.Empty(), h.master != nil, b.shrunk:
	case b.Hints&session.HintMove != 0 && !h.down:
		b.Note(where, "the report does not show how slots %.60s moved to node %s; the case moves them here", gained, h.name)
		b.move(gained, h)
	default:
		b.contradict(where, "slot %d is on node %s, but %s", firstSlot(gained), h.name, whose(b.owner(firstSlot(gained))))
	}
	for _, s := range slices.Sorted(maps.Keys(m.Importing)) {
		if from := b.withID(m.Importing[s]); from != nil {
			b.setSlot(h, s, "IMPORTING", from)
		}
	}
	for _, s := range slices.Sorted(maps.Keys(m.Migrating)) {
		if to := b.withID(m.Migrating[s]); to != nil {
			b.setSlot(h, s, "MIGRATING", to)
		}
	}
}

// maxPlaces is how many places one note names.
const maxPlaces = 10

// noteUnused adds a note for each place at which the prose mentions a change, such as a failover, that the case does not make there.
func (b *builder) noteUnused(mentions []session.Mention) {
	for _, kind := range []struct {
		hint       session.Hint
		what, line string
	}{
		{session.HintFailOver, "a failover", "fail over to NODE"},
		{session.HintStop, "a node that stops", "stop NODE"},
		{session.HintStart, "a restart", "start NODE"},
		{session.HintMove, "a slot that moves", "move slot N to NODE"},
	} {
		advice := fmt.Sprintf("the line \"%s %s\"", session.InstructionPrefix, kind.line)
		switch {
		case kind.hint == session.HintStart:
			advice += " after one that stops it"
		case b.Standalone && kind.hint != session.HintStop:
			advice = "its commands"
		}
		var places []string
		for _, m := range mentions {
			if m.Hint == kind.hint {
				places = append(places, m.Where)
			}
		}
		if n := min(len(places), maxPlaces); n > 0 {
			places = slices.Replace(places, 0, n, strings.Join(places[:n], ", "))
		}
		for _, where := range places {
			b.Note(where, "the text speaks of %s, and the case has none there; if it is a step, add %s", kind.what, advice)
		}
	}
}
