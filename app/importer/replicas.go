package importer

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// shownRole returns the role that a reply to INFO or ROLE shows, and the address of the master. Either may be empty.
func shownRole(a *session.Action) (role, master string) {
	var ip, port string
	if a.Is("INFO") {
		fields := reported.Fields(a.Reply)
		role, ip, port = fields["role"], fields["master_host"], fields["master_port"]
		if role == "" && (ip != "" || fields["master_link_status"] != "") { // the answer went through grep
			role = "slave"
		}
	} else if a.Is("ROLE") {
		values := append(reported.Scalars(a.Tokens()), make([]reported.Token, 3)...)
		role, ip, port = values[0].Text, values[1].Text, values[2].Text
	}
	if role == "slave" && ip != "" && port != "" {
		master = ip + ":" + port
	}
	return role, master
}

var (
	replicaField = lazyre.New(`^slave\d+$`)
	replicaValue = lazyre.New(`^ip=([^,]+),port=(\d+)`)
)

// shownReplicas returns the addresses of the replicas that a reply to INFO or ROLE shows, and their number, which may be larger.
func shownReplicas(a *session.Action) (addrs []string, n int) {
	if a.Is("INFO") {
		fields := reported.Fields(a.Reply)
		for i := range maxListed {
			if m := replicaValue.FindStringSubmatch(fields["slave"+strconv.Itoa(i)]); m != nil {
				addrs = append(addrs, m[1]+":"+m[2])
			}
		}
		n, _ = strconv.Atoi(fields["connected_slaves"]) // a missing field counts as zero
	} else if role, _ := shownRole(a); role == "master" {
		values := reported.Scalars(a.Tokens())
		for i := 2; i+2 < len(values); i += 3 {
			addrs = append(addrs, values[i].Text+":"+values[i+1].Text)
		}
	}
	return addrs, max(n, len(addrs))
}

// showsChain reports whether a reply shows a replica that has replicas, which a cluster does not keep.
func showsChain(a *session.Action) bool {
	role, _ := shownRole(a)
	_, n := shownReplicas(a)
	return role == "slave" && n > 0
}

// adoptReplicas makes replicas of the nodes that a reply to INFO or ROLE lists as such. If prose before the reply mentions a change, it skips a node that
// some reply shows as a slot's owner, because that node may have started as a master.
func (in *inference) adoptReplicas(e evidence) {
	addrs, _ := shownReplicas(e.Action)
	for _, addr := range addrs {
		h, master := in.at(addr), in.at(e.Addr)
		if h != master && master.master != h && !slices.ContainsFunc(in.evidence, func(o evidence) bool {
			return e.hints != 0 && o.kind == owns && o.host == h
		}) {
			in.makeReplica(h, master)
		}
	}
}

// completeReplicas adds the replicas that a reply lists, also after a change of the cluster. Before any change, it also adds a host for each replica that
// a reply only counts, as in connected_slaves:2.
func (in *inference) completeReplicas() {
	changed := false
	for _, e := range in.evidence {
		in.adoptReplicas(e)
		changed = changed || e.hints != 0 || e.ChangesTopology() || e.Is("REPLICAOF", "SLAVEOF") ||
			e.Event != nil && e.Event.Kind != session.EventStart
		h := in.at(e.Addr)
		_, n := shownReplicas(e.Action)
		for !changed && (h.master == nil || in.Standalone) && in.replicas(h) < n && len(in.hosts) < maxListed {
			in.newHost(session.Address{}).master = h
		}
	}
}

// makeReplica decides that a host starts as a replica, unless its role is known. master may be nil.
func (in *inference) makeReplica(h, master *host) {
	if in.decided[h] || h.master != nil && master == nil {
		in.decided[h] = true
		return
	}
	if master == nil {
		master = in.likelyMaster(h)
	}
	if master.master == h { // a later listing shows them after the failover
		in.promote(master)
	} else if master.master != nil && !in.Standalone {
		master = master.master
	}
	if master == h {
		return
	}
	i := slices.IndexFunc(in.hosts, func(o *host) bool { return o.master == master && !in.decided[o] })
	if in.guessedPairs && i >= 0 && h.master != nil { // each master keeps its number of replicas
		in.hosts[i].master = h.master
	}
	for _, o := range in.hosts {
		if o.master == h && !in.Standalone {
			o.master = master
		}
	}
	in.assign(h.slots, master)
	h.master, in.decided[h], in.decided[master] = master, true, true
}

// likelyMaster returns the host that a replica follows if nothing names it.
func (in *inference) likelyMaster(h *host) *host {
	// isRelated reports whether o looks like h's master: h redirects a client to o, or h also owns one of o's slots at some time. Only o's slots from
	// before the first event or CLUSTER FAILOVER on h count.
	isRelated := func(o *host) bool {
		for _, e := range in.evidence {
			if in.at(e.Addr) == h && (e.Event != nil || e.Is("CLUSTER FAILOVER")) {
				break
			}
			if e.kind == owns && e.host == o && (in.at(e.Addr) == h || slices.ContainsFunc(in.evidence, func(later evidence) bool {
				return later.claim == claim{kind: owns, host: h, slot: e.claim.slot}
			})) {
				return true
			}
		}
		return false
	}
	for _, fits := range []func(*host) bool{
		func(o *host) bool { return o.failsLater && o.slots.Empty() && (o.master == nil || o.master == h) },
		func(o *host) bool { return o.master == h },
		func(o *host) bool { return o.master == nil && o.stopped != nil },
		func(o *host) bool { return o.master == nil && isRelated(o) },
	} {
		if i := slices.IndexFunc(in.hosts, func(o *host) bool { return o != h && fits(o) }); i >= 0 {
			return in.hosts[i]
		}
	}
	master := in.otherMaster(h)
	if len(in.hosts) > 2 {
		in.Note("", "the report does not say whose replica %s is; it was taken for one of %s", h.addr, master.addr)
	}
	return master
}

// reconcileLink stops the master of a replica whose reply shows that their link is down.
func (b *builder) reconcileLink(a *session.Action, h *host) {
	switch {
	case reported.Fields(a.Reply)["master_link_status"] != "down", h.master == nil, h.down, b.diverged:
		return
	case h.master.down:
	case b.isUsedLater(h.master):
		b.contradict(a.Where, "node %s has lost its master, but that gets commands later", h.name)
		return
	default:
		b.Note(a.Where, "the report does not show why the link to the master is down; the case stops node %s here", h.master.name)
		b.stop(h.master)
	}
	b.wait(h, "INFO replication | master_link_status", "master_link_status:down")
}

// question is a command that the session sends to a host.
type question struct {
	host    *host
	command string
}

// planOffsets finds the commands whose answers depend on whether replication offsets are above 0.
func (b *builder) planOffsets() {
	b.questions = map[question]bool{}
	for _, a := range b.Actions {
		if !b.replicates || !a.Is("CLUSTER SLOTS", "CLUSTER SHARDS", "ROLE") && !asksReplication(a) {
			continue
		}
		b.showsOffsets = true
		b.questions[question{b.at(a.Addr), a.Name()}] = true
	}
}

// awaitLink adds a wait until a replica's link to its master is up. If the case shows replication offsets, it also waits for an offset above 0: without
// writes, the offset stays 0 until the master's first PING.
func (b *builder) awaitLink(h *host) {
	if b.showsOffsets {
		b.wait(h, "INFO replication | master_link_status slave_repl_offset", "master_link_status:up", "slave_repl_offset:<offset>")
	} else {
		b.wait(h, "INFO replication | master_link_status", "master_link_status:up")
	}
}

// spreadOffsets adds waits until the nodes that the input asks for ROLE, CLUSTER SLOTS or CLUSTER SHARDS know the replicas' offsets. CLUSTER SLOTS omits a
// replica whose offset is not known to be above 0. A PUBLISH speeds this up: it sends every node a bus header with the sender's offset at once, while the
// next heartbeat may take seconds.
func (b *builder) spreadOffsets(running []*host) {
	var slotMaps []question
	for _, h := range running {
		if n := b.replicas(h); n > 0 && h.master == nil && b.questions[question{h, "ROLE"}] { // a replica acknowledges once a second
			replica := []string{"    *3", "      <any>", "      <any>", `      "<offset>"`}
			b.wait(h, "ROLE", append([]string{"*3", `  "master"`, "  :<offset>", "  *" + strconv.Itoa(n)}, slices.Repeat(replica, n)...)...)
		}
		for _, q := range []question{{h, "CLUSTER SLOTS"}, {h, "CLUSTER SHARDS"}} {
			if b.questions[q] && !b.Standalone {
				slotMaps = append(slotMaps, q)
			}
		}
	}
	subscribed := slices.ContainsFunc(b.connections, func(c *connection) bool { // a pattern could match the channel
		return slices.ContainsFunc(c.subscriptions, func(s [2]string) bool { return s[0] == "PSUBSCRIBE" })
	})
	for _, h := range running {
		if len(slotMaps) > 0 && !subscribed && (h.master != nil || b.replicas(h) > 0) {
			b.step(h.name, "PUBLISH", "slotdiff:offset", "").Comment = "sends the other nodes its replication offset"
		}
	}
	for _, q := range slotMaps {
		b.wait(q.host, q.command)
	}
}

// asksReplication reports whether a command is an INFO with the section on replication.
func asksReplication(a *session.Action) bool {
	return a.Is("INFO") && (len(a.Args) == 1 || slices.ContainsFunc(a.Args[1:], func(section string) bool {
		return slices.Contains([]string{"replication", "default", "all", "everything"}, strings.ToLower(section))
	}))
}

// stableFields returns the filter, such as "| connected_slaves role", that reduces a reply to INFO to the fields about the host's role and the fields that
// the report shows. With replication, many other fields depend on timing. It returns nil if the command needs no filter.
func (b *builder) stableFields(a *session.Action, h *host) []scenario.Word {
	if !b.replicates || !asksReplication(a) || a.Failure() != "" {
		return nil
	}
	names := append(b.comparableNames(reported.Fields(a.Reply)), "role", "connected_slaves")
	if h.master != nil {
		names = append(names, "master_host", "master_port", "master_link_status")
	}
	slices.Sort(names)
	return append([]scenario.Word{{Pipe: true}}, scenario.Words(slices.Compact(names)...)...)
}

// foldFields returns the fields of a reply to INFO, with the address that the master has in the case.
func (b *builder) foldFields(a *session.Action) map[string]string {
	fields := reported.Fields(a.Reply)
	master := b.at(a.Addr).master
	if _, addr := shownRole(a); addr != "" {
		master = b.at(addr)
	}
	if master != nil && fields["master_host"] != "" {
		fields["master_host"] = session.LoopbackIP
	}
	if master != nil && fields["master_port"] != "" {
		fields["master_port"] = master.ref("port").String()
	}
	return fields
}

// roleAddress captures the host and the port of a node in a reply to ROLE, each with what follows it.
var roleAddress = lazyre.New(`([\w.:-]+)("? \d\) (?:\(integer\) |")?)(\d+)("| |$)`)

// foldRole returns a reply to ROLE with the addresses that its nodes have in the case.
func (b *builder) foldRole(a *session.Action) string {
	return roleAddress.ReplaceAllStringFunc(session.ReplyText(a.Reply), func(text string) string {
		m := roleAddress.FindStringSubmatch(text)
		if h := b.byAddr[session.ParseAddress(m[1]+":"+m[3])]; h != nil && h.name != "" {
			return session.LoopbackIP + m[2] + h.ref("port").String() + m[4]
		}
		return text
	})
}
