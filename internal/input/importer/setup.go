package importer

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// builder writes the case of a session.
type builder struct {
	*session
	directory
	guesses  []guess
	partial  bool    // the nodes serve keys without full coverage
	slotless []*host // they become replicas, so they start without slots

	sections          []scenario.Section
	commands, packets int
	slowSteps         int // steps that take a second or more
	probeAtEnd        bool

	bySource    map[source]*connection
	connections []*connection // those with a state
	// unsettled holds the hosts whose topology has changed since the case last waited, and whether it must wait for their group to agree.
	unsettled map[*host]bool
	// diverged is set once nodes may disagree for good, so that nothing can be waited for.
	diverged bool
	// unreplicated holds the connection of the last write on each master that its replicas may not have yet.
	unreplicated map[*host]string
}

func newBuilder(s *session) *builder {
	return &builder{session: s, directory: newDirectory(), unsettled: map[*host]bool{}, unreplicated: map[*host]string{}}
}

// build writes the case of a session in which every node is real.
func (s *session) build() (*Result, error) {
	if !slices.ContainsFunc(s.actions, func(a *action) bool { return a.directives == nil }) {
		return nil, s.nothingFound()
	}
	b := newBuilder(s)
	b.infer()
	b.nameHosts()
	b.planConnections()
	for _, g := range b.guesses {
		b.note(g.where, "the input does not say whose id %.44s is; it was taken for that of node %s", g.id, g.host.name)
	}
	b.setUp()
	b.section("the commands")
	for _, a := range b.actions {
		b.perform(a)
	}
	b.end()
	return b.finish()
}

func (b *builder) section(title string) {
	b.sections = append(b.sections, scenario.Section{Title: title})
}

// step adds a step. A word is a string or a [scenario.Word]. The result is valid until the next call.
func (b *builder) step(actor string, words ...any) *scenario.Step {
	s := scenario.Step{Actor: actor}
	for _, w := range words {
		switch w := w.(type) {
		case string:
			s.Words = append(s.Words, scenario.Lit(w))
		case scenario.Word:
			s.Words = append(s.Words, w)
		default:
			panic("importer: a word is neither a string nor a Word")
		}
	}
	sec := &b.sections[len(b.sections)-1]
	sec.Steps = append(sec.Steps, s)
	return &sec.Steps[len(sec.Steps)-1]
}

// wait adds a wait. Without a condition, record takes the answer that is stable for a second.
func (b *builder) wait(h *host, query string, condition ...string) {
	s := b.step("wait", h.name, "within=15s")
	s.Input, s.Expect = []string{query}, condition
	b.slowSteps++
}

// behavior matches the directives of a server's command line that are kept. Others concern files, ports or the machine.
var behavior = regexp.MustCompile(`^(cluster-(allow-.*|require-full-coverage|node-timeout|(replica|slave)-(no-failover|validity-factor)|` +
	`migration-barrier|slot-stats-enabled|preferred-endpoint-type|announce-(hostname|human-nodename))|appendonly|maxmemory(-policy)?|` +
	`notify-keyspace-events|repl-diskless-.*|lazyfree-.*|replica-(read-only|serve-stale-data)|min-replicas-.*)$`)

// given matches the directives that the harness sets, so that leaving them out needs no note.
var given = regexp.MustCompile(
	`^(port|bind|dir|save|daemonize|logfile|loglevel|pidfile|protected-mode|cluster-(enabled|config-file)|enable-.*)$`)

func (b *builder) startNode(h *host, replicates bool) {
	for _, a := range b.actions {
		if a.directives == nil || b.at(a.addr) != h {
			continue
		}
		for _, d := range a.directives {
			if behavior.MatchString(d[0]) {
				h.directives = append(h.directives, d)
			} else if !given.MatchString(d[0]) {
				b.note(a.where, "the directive %.40s was left out", d[0])
			}
		}
		break
	}
	add := func(needed bool, name, value string) {
		if needed && !slices.ContainsFunc(h.directives, func(d [2]string) bool { return d[0] == name }) {
			h.directives = append(h.directives, [2]string{name, value})
		}
	}
	add(replicates, "repl-diskless-sync-delay", "0")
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
	uses := func(name string) bool {
		return slices.ContainsFunc(b.actions, func(a *action) bool { return a.is(name) })
	}
	replicates := uses("CLUSTER REPLICATE") || slices.ContainsFunc(b.hosts, func(h *host) bool { return h.master != nil })
	for _, h := range b.hosts {
		b.startNode(h, replicates)
	}
	for i, h := range b.hosts {
		if len(b.hosts) > 1 && !uses("CLUSTER SET-CONFIG-EPOCH") { // or random ids would decide the collisions
			b.step(h.name, "CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
		}
		if !h.slots.Empty() {
			s := b.step(h.name, "CLUSTER", "ADDSLOTSRANGE")
			for lo, hi := range h.slots.Ranges() {
				s.Words = append(s.Words, scenario.Words(strconv.Itoa(int(lo)), strconv.Itoa(int(hi)))...)
			}
		}
	}
	for i, h := range b.hosts {
		for _, other := range b.hosts[i+1:] {
			if other.group == h.group {
				b.step(h.name, "CLUSTER", "MEET", other.ref("ip"), other.ref("port"), other.ref("cport"))
			}
		}
		b.unsettled[h] = h.slots.Empty() && h.master == nil // cluster_state does not show that it is known
	}
	b.settle()
	for _, h := range b.hosts {
		if h.master != nil {
			b.step(h.name, "CLUSTER", "REPLICATE", h.master.ref("id"))
			b.unsettled[h] = true
		}
	}
	b.settle()
	for _, h := range b.hosts {
		for _, s := range slices.Sorted(maps.Keys(h.importing)) {
			b.step(h.name, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "IMPORTING", h.importing[s].ref("id"))
		}
		for _, s := range slices.Sorted(maps.Keys(h.migrating)) {
			b.step(h.name, "CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "MIGRATING", h.migrating[s].ref("id"))
		}
	}
}

// settle waits for topology changes to take effect. In the original session they did so while somebody typed the next command.
func (b *builder) settle() {
	defer clear(b.unsettled)
	done := map[int]bool{}
	for _, first := range b.hosts {
		if _, changed := b.unsettled[first]; !changed || done[first.group] {
			continue
		}
		done[first.group] = true
		group := b.group(first)
		if b.diverged && len(group) > 1 {
			continue
		}
		var covered slot.Set
		var names []any
		agree := false
		for _, h := range group {
			covered, names, agree = covered.Union(&h.slots), append(names, h.name), agree || b.unsettled[h]
		}
		for _, h := range group {
			switch {
			case covered.Len() < slot.Count && !b.partial, covered.Empty():
				h.awaited = 0
				continue
			case h.awaited == len(group):
			case len(group) == 1:
				b.wait(h, "CLUSTER INFO | cluster_state", "cluster_state:ok")
			default:
				b.wait(h, "CLUSTER INFO | cluster_state cluster_known_nodes", "cluster_state:ok",
					"cluster_known_nodes:"+strconv.Itoa(len(group)))
			}
			h.awaited = len(group)
		}
		for _, h := range group {
			if b.unsettled[h] && h.master != nil {
				b.wait(h, "INFO replication | master_link_status", "master_link_status:up")
			}
		}
		if agree && len(group) > 1 {
			b.step("agree", append(names, "within=15s")...).Input = []string{"snapshot members"}
			b.slowSteps++
		}
	}
}

// track applies a command that changes the topology to the hosts.
func (b *builder) track(a *action, h *host) {
	var named *host
	if at := a.idArgument(); at > 0 {
		named = b.byID[a.args[at]]
	}
	switch a.name() {
	case "CLUSTER MEET":
		if a.dialed() != "" {
			for _, other := range b.group(b.at(a.dialed())) {
				other.group = h.group
			}
			b.unsettled[h] = true
		}
	case "CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER MIGRATION":
		if slots := a.slotArguments(); !slots.Empty() {
			b.assign(slots, h)
			b.unsettled[h] = true
		}
	case "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE":
		if slots := a.slotArguments(); !slots.Empty() {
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
	case "CLUSTER FAILOVER":
		if old := h.master; old != nil {
			b.promote(h)
			b.wait(h, "INFO replication | role", "role:master")
			b.unsettled[old] = true
		}
	case "CLUSTER SETSLOT":
		b.trackSlot(a, h, named)
	}
}

func (b *builder) trackSlot(a *action, h, named *host) {
	slots := a.slotArguments()
	for s := range slots.All() {
		delete(h.migrating, s)
		switch {
		case named == nil:
		case a.arg(3) == "MIGRATING":
			h.migrating[s] = named
		case a.arg(3) == "NODE" && named == h: // only the new owner's claim spreads
			b.assign(slots, h)
			b.unsettled[h] = true
		}
	}
}

// maxComment is the length of the longest comment on a step, in characters.
const maxComment = 100

// commentText makes a text fit for the end of a step's line.
func commentText(text string) string {
	runes := []rune(strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, text))
	if len(runes) > maxComment {
		runes = append(runes[:maxComment], []rune("...")...)
	}
	return strings.TrimSpace(string(runes))
}
