package importer

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// builder writes the case of a session.
type builder struct {
	*session.Session
	directory
	guesses []guess
	partial bool // the nodes serve keys without full coverage
	shrunk  bool // nodes were left out

	witness *witness
	// remaining holds the current action and those after it, and next the one after it, or nil.
	remaining []*session.Action
	next      *session.Action
	done      session.Hint // the kinds of change that the case has made since the last command
	// written holds the keys that the case may have written, by slot, with the host that has each.
	written map[uint16]map[string]*host
	scripts session.Scripts
	// replicates is set if any node is a replica at some time. showsOffsets is set if, in addition, some answer depends on replication offsets.
	replicates, showsOffsets bool
	questions                map[question]bool // the commands whose answers depend on those offsets

	sections          []scenario.Section
	commands, packets int
	listed            []string // as in [Result].Commands
	slowSteps         int      // steps that take a second or more
	checkAtEnd        bool
	setsPassword      bool
	hasWritten        bool // a command may have changed keys
	expires           bool // a command has set a time to live

	bySource    map[source]*connection
	connections []*connection // the connections that have state, such as a subscription
	// unsettled has a key for each host whose topology has changed since the case last waited. The value says whether the case must also wait for all
	// nodes of the host's group to agree.
	unsettled map[*host]bool
	// diverged is set once the nodes may disagree permanently, as after CLUSTER FORGET or DELSLOTS. The case can then no longer wait for them to agree.
	diverged bool
	// unreplicated has, for each master with a write that its replicas may not have yet, the connection of the last such write. WAIT must be sent on that
	// connection.
	unreplicated map[*host]string
}

func newBuilder(s *session.Session) *builder {
	b := &builder{
		Session: s, directory: newDirectory(), unsettled: map[*host]bool{}, unreplicated: map[*host]string{},
		written: map[uint16]map[string]*host{},
	}
	b.witness = newWitness(&b.directory)
	return b
}

// buildCase writes the case of a session in which every node is real.
func buildCase(s *session.Session) (*Result, error) {
	if s.Size > scenario.MaxSize {
		return nil, errTooLarge
	}
	if !slices.ContainsFunc(s.Actions, func(a *session.Action) bool { return a.Event == nil }) {
		return nil, s.NothingFound()
	}
	b := newBuilder(s)
	b.infer()
	b.nameHosts()
	b.planConnections()
	b.replacePasswords()
	for _, g := range b.guesses {
		b.Note(g.where, "the input does not say whose id %.44s is; it was taken for that of node %s", g.id, g.host.name)
	}
	b.setUp()
	b.seed()
	b.section("the commands")
	b.Hints, b.done = 0, 0 // prose after the last command explains nothing, and the set-up is no change

	var open, unused []session.Mention // the mentions since the last command, and the earlier ones that led to no step
	isDone := func(m session.Mention) bool { return b.done&m.Hint != 0 }
	listings := b.Listings
	for i, a := range b.Actions {
		b.remaining, b.next = b.Actions[i:], nil
		if i+1 < len(b.Actions) {
			b.next = b.Actions[i+1]
		}
		for ; len(listings) > 0 && listings[0].After <= i; listings = listings[1:] {
			if listings[0].Asked == nil {
				b.reconcileListing(listings[0])
			}
		}
		b.reconcile(a)
		b.perform(a)
		open = append(open, a.Mentions...)
		if a.Event == nil {
			unused, open, b.done = append(unused, slices.DeleteFunc(open, isDone)...), nil, 0
		}
		b.Actions[i] = nil // otherwise a long input would be in memory twice, as actions and as steps
	}
	if i := slices.IndexFunc(listings, func(l *session.Listing) bool { return l.Source == session.Shown }); i >= 0 {
		b.Note(listings[i].Where, "this listing answers no command, so record cannot check it; put \"HOST:PORT> cluster nodes\" before it")
	}
	b.noteUnused(append(unused, slices.DeleteFunc(append(open, b.Mentions...), isDone)...))
	b.end()
	return b.finish()
}

func (b *builder) section(title string) {
	b.sections = append(b.sections, scenario.Section{Title: title})
}

// step adds a step. A word is a string, a [scenario.Word] or a slice of those Words. The result is valid until the next call.
func (b *builder) step(actor string, words ...any) *scenario.Step {
	s := scenario.Step{Actor: actor}
	for _, w := range words {
		switch w := w.(type) {
		case string:
			s.Words = append(s.Words, scenario.Lit(w))
		case scenario.Word:
			s.Words = append(s.Words, w)
		case []scenario.Word:
			s.Words = append(s.Words, w...)
		default:
			panic("importer: a word is neither a string nor a Word")
		}
	}
	sec := &b.sections[len(b.sections)-1]
	sec.Steps = append(sec.Steps, s)
	return &sec.Steps[len(sec.Steps)-1]
}

// wait adds a step that repeats query on a host until the answer is condition. Without a condition, slotdiff record fills in the answer that stays the
// same for a second.
func (b *builder) wait(h *host, query string, condition ...string) {
	s := b.step("wait", h.name, "within=15s")
	s.Input, s.Expect = []string{query}, condition
	b.slowSteps++
}

func (b *builder) startNode(h *host) {
	b.configure(h)
	add := func(needed bool, name, value string) {
		if needed && h.directive(name) == "" {
			h.directives = append(h.directives, [2]string{name, value})
		}
	}
	add(b.Standalone, "cluster-enabled", "no")
	add(b.replicates, "repl-diskless-sync-delay", "0")
	add(b.showsOffsets, "repl-ping-replica-period", "1")
	add(b.partial, "cluster-require-full-coverage", "no")
	s := b.step("node", h.name)
	for _, d := range h.directives {
		s.Words = append(s.Words, scenario.Lit(d[0]+"="+d[1]))
	}
	s.Comment = commentText(h.addr.String())
}

// setUp starts the nodes and forms the cluster with CLUSTER commands, which also work on servers without Redis's nodes.conf.
func (b *builder) setUp() {
	b.section("set-up")
	uses := func(names ...string) bool {
		return slices.ContainsFunc(b.Actions, func(a *session.Action) bool { return a.Is(names...) })
	}
	b.replicates = uses("CLUSTER REPLICATE", "REPLICAOF", "SLAVEOF") || slices.ContainsFunc(b.hosts, func(h *host) bool { return h.master != nil })
	b.planOffsets()
	for _, h := range b.hosts {
		b.startNode(h)
	}
	b.noteUnusedConfigs()
	if !b.Standalone {
		b.meet(!uses("CLUSTER SET-CONFIG-EPOCH"))
	}
	for _, h := range b.hosts {
		switch {
		case h.master == nil:
			continue
		case b.Standalone:
			b.step(h.name, "REPLICAOF", h.master.ref("ip"), h.master.ref("port"))
		default:
			b.step(h.name, "CLUSTER", "REPLICATE", h.master.ref("id"))
		}
		b.unsettled[h] = true
	}
	b.settle()
}

// meet assigns the slots and introduces the nodes of each group to each other.
func (b *builder) meet(setEpochs bool) {
	for i, h := range b.hosts {
		if len(b.hosts) > 1 && setEpochs { // otherwise random node IDs would decide the epoch collisions
			b.step(h.name, "CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
		}
		if !h.slots.Empty() {
			b.step(h.name, "CLUSTER", "ADDSLOTSRANGE", rangeWords(h.slots))
		}
	}
	for i, h := range b.hosts {
		for _, other := range b.hosts[i+1:] {
			if other.group == h.group {
				b.step(h.name, "CLUSTER", "MEET", other.ref("ip"), other.ref("port"), other.ref("cport"))
			}
		}
		var covered slot.Set
		for _, member := range b.group(h) {
			covered = covered.Union(&member.slots)
		}
		// Waiting for cluster_state:ok proves that the others know this master only if they need its slots for full coverage, and full coverage is
		// required. Otherwise the case must also wait for the nodes to agree.
		gaps := covered.Len() < slot.Count || strings.EqualFold(h.directive("cluster-require-full-coverage"), "no")
		b.unsettled[h] = h.master == nil && (h.slots.Empty() || gaps)
	}
	b.settle()
}

// settle adds waits for the pending topology changes to take effect. The original session needed none, because the changes spread while its author typed
// the next command.
func (b *builder) settle() {
	if len(b.unsettled) == 0 {
		return
	}
	done := map[int]bool{}
	for _, first := range b.hosts {
		if _, changed := b.unsettled[first]; changed && !done[first.group] {
			done[first.group] = true
			b.settleGroup(b.group(first))
		}
	}
	clear(b.unsettled)
}

func (b *builder) settleGroup(group []*host) {
	size := len(group)
	if b.diverged && size > 1 {
		return
	}
	running := slices.DeleteFunc(group, func(h *host) bool { return h.down })
	var covered slot.Set
	var names []any
	agree := false
	for _, h := range running {
		covered, names, agree = covered.Union(&h.slots), append(names, h.name), agree || b.unsettled[h]
	}
	for _, h := range running {
		switch {
		case covered.Len() < slot.Count && !b.partial, covered.Empty():
			h.awaited = 0
			continue
		case h.awaited == size:
		case size == 1:
			b.wait(h, "CLUSTER INFO | cluster_state", "cluster_state:ok")
		default:
			b.wait(h, "CLUSTER INFO | cluster_state cluster_known_nodes", "cluster_state:ok", "cluster_known_nodes:"+strconv.Itoa(size))
		}
		h.awaited = size
	}
	linked := false
	for _, h := range running {
		if b.unsettled[h] && h.master != nil && !h.master.down {
			b.awaitLink(h)
			linked = true
		}
	}
	if agree && len(running) > 1 && !b.Standalone {
		b.awaitFailure() // otherwise the member list would change during the wait
		b.step("agree", append(names, "within=15s")...).Input = []string{"snapshot members"}
		b.slowSteps++
	}
	if linked {
		b.spreadOffsets(running)
	}
}
