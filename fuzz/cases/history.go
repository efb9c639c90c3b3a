package cases

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// history continues a case. Most cases show the first step of something: one election, one failure report. The history changes who has
// which role, repeats the case's packets in those roles, and delivers earlier ones late. It takes a full snapshot after each event.
type history struct {
	*mutation
	nodes   []string
	subject string // the real node that the events are sent to
	members []*member
	sent    []sentPacket
	meeting bool    // a handshake may be in progress, which silencing a puppet would cut off
	epoch   uint64  // an upper bound on the epochs that members have announced
	last    *member // the puppet of the latest event; the next event often builds on it
}

// member is a node or a puppet, as far as the steps show.
type member struct {
	name   string
	puppet bool
	joined bool     // the history has added it
	silent bool     // its automatic replies are off
	dialed []string // the nodes to which the history has opened a link from it
	// fields holds the values of role, replicaof, slots, configEpoch and currentEpoch.
	fields map[string]string
}

// sentPacket is a packet that a puppet has sent, with the fields that it announced at the time.
type sentPacket struct {
	from   *member
	fields map[string]string
	kind   string
	words  []string // the words that are not about the sender's role or the link
	input  []string
}

var roleFields = []string{"role", "replicaof", "slots", "configEpoch", "currentEpoch"}

func (m *member) id() string      { return "$" + m.name + ".id" }
func (m *member) isReplica() bool { return m.fields["role"] == "replica" }
func (m *member) isMaster() bool  { return !m.isReplica() }

// maxEvents is the maximum number of events appended to a case.
const maxEvents = 5

// continueHistory cuts the case off at some step, and appends events.
func (m *mutation) continueHistory() {
	if steps, first := m.steps(), caserun.AfterActors(m.steps()); m.IntN(2) == 0 {
		end := first + m.IntN(len(steps)-first+1)
		for end > first && len(steps[end-1].Words) > 0 && steps[end-1].Words[0].String() == "set" {
			end-- // a timer would decide whether the puppet announces the change
		}
		m.c.Sections[0].Steps = steps[:end]
	}
	h := &history{mutation: m, nodes: caserun.ActorsOf(m.c, "node")}
	h.subject = h.nodes[m.IntN(len(h.nodes))]
	for _, st := range verb.Read(m.c) {
		h.read(st)
	}
	if h.meeting {
		h.add(caserun.Idle(h.subject, settleTime))
	}
	events := []func() bool{
		h.promote, h.promote, h.follow, h.follow, h.fail, h.fail, h.repeat, h.repeat, h.deliverLate, h.deliverLate, h.move, h.reconfigure,
	}
	for left, tries := 2+m.IntN(maxEvents-1), 4*maxEvents; left > 0 && tries > 0; tries-- {
		if events[m.IntN(len(events))]() {
			h.add(runner.FullSnapshotStep())
			left--
		}
	}
}

func (h *history) add(steps ...scenario.Step) {
	h.c.Sections[0].Steps = append(h.c.Sections[0].Steps, steps...)
}

func (h *history) find(is func(*member) bool) *member {
	if i := slices.IndexFunc(h.members, is); i >= 0 {
		return h.members[i]
	}
	return nil
}

func (h *history) named(name string) *member {
	return h.find(func(m *member) bool { return m.name == name })
}

func (h *history) masterOf(replica *member) *member {
	return h.find(func(m *member) bool { return replica.isReplica() && m.id() == replica.fields["replicaof"] })
}

// read updates the model of the cluster with one step of the case.
func (h *history) read(st *verb.Reading) {
	actor := h.named(st.Actor)
	switch op := st.Op.(type) {
	case *verb.Wait, *verb.Agree:
		h.meeting = false
	case *verb.StartNode:
		m := &member{name: op.Name, fields: map[string]string{}}
		if l, ok := caserun.OwnLine(op); ok {
			m.fields["slots"], m.fields["configEpoch"] = l.Slots.String(), strconv.FormatUint(l.Epoch, 10)
			if h.epoch = max(h.epoch, l.Epoch); l.Master != "" {
				m.fields["role"], m.fields["replicaof"] = "replica", l.Master
			}
		}
		h.members = append(h.members, m)
	case *verb.StartPuppet:
		h.introduce(op.Name, op.Fields)
	case *verb.Set:
		h.note(actor.fields, op.Fields)
	case *verb.SendPacket:
		p := sentPacket{from: actor, fields: maps.Clone(actor.fields), kind: op.Type.String(), input: st.Step.Input}
		p.words = h.note(p.fields, op.Packet.Fields)
		if p.kind == "PING" || p.kind == "PONG" { // the node treats these fields as the puppet's new state
			maps.Copy(actor.fields, p.fields)
		}
		h.sent, h.meeting = append(h.sent, p), h.meeting || p.kind == "MEET"
	case *verb.Command:
		h.meeting = h.meeting || len(op.Words) > 1 && strings.EqualFold(op.Words[1].String(), "MEET")
		if len(op.Words) == 3 && strings.EqualFold(op.Words[1].String(), "REPLICATE") {
			actor.fields["role"], actor.fields["replicaof"] = "replica", op.Words[2].String()
		}
	}
}

// introduce adds a puppet. Its first fields count as a packet that it has sent.
func (h *history) introduce(name string, fields []scenario.Word) *member {
	m := &member{name: name, puppet: true, fields: map[string]string{}}
	h.note(m.fields, fields)
	h.members, h.sent = append(h.members, m), append(h.sent, sentPacket{from: m, fields: maps.Clone(m.fields), kind: "PING"})
	return m
}

// note copies the role fields among words to fields, and returns the other words.
func (h *history) note(fields map[string]string, words []scenario.Word) (rest []string) {
	for _, w := range words {
		key, value, _ := w.KeyValue()
		if !slices.Contains(roleFields, key) {
			rest = append(rest, w.String())
			continue
		}
		fields[key] = value.String()
		if n, err := strconv.ParseUint(value.String(), 10, 32); err == nil && strings.HasSuffix(key, "Epoch") {
			h.epoch = max(h.epoch, n)
		}
	}
	return rest
}

// pick returns a random member that satisfies fits, or nil. It prefers the puppet of the latest event.
func (h *history) pick(fits func(*member) bool) *member {
	if h.last != nil && fits(h.last) && h.IntN(3) > 0 {
		return h.last
	}
	found := slices.DeleteFunc(slices.Clone(h.members), func(m *member) bool { return !fits(m) })
	if len(found) == 0 {
		return nil
	}
	return found[h.IntN(len(found))]
}

// send delivers a packet to the subject, and waits until it is processed.
func (h *history) send(from *member, words string, input []string) {
	h.sendTo(h.subject, from, words, input)
}

func (h *history) sendTo(node string, from *member, words string, input []string) {
	link := "history"
	if node != h.subject {
		link += "_" + node
	}
	if !slices.Contains(from.dialed, node) {
		h.add(caserun.Step("%s dial %s link=%s", from.name, node, link))
		from.dialed = append(from.dialed, node)
	}
	packet := caserun.Step("%s send %s link=%s", from.name, words, link)
	packet.Input = input
	h.add(packet, caserun.Step("%s fence %s link=%s within=2s", from.name, node, link))
}

// broadcast delivers a packet to the subject and then to the other real nodes. Otherwise their timers would decide in which order they
// learn of the events.
func (h *history) broadcast(from *member, kind string) {
	h.send(from, kind, nil)
	for _, node := range h.nodes {
		if node != h.subject {
			h.sendTo(node, from, kind, nil)
		}
	}
}

// announce changes the fields of a puppet, and notifies the real nodes.
func (h *history) announce(m *member, fields string) {
	set := caserun.Step("%s set %s", m.name, fields)
	h.note(m.fields, set.Words[1:])
	h.silence(m)
	h.add(set)
	h.broadcast(m, "PONG")
	h.sent, h.last = append(h.sent, sentPacket{from: m, fields: maps.Clone(m.fields), kind: "PING"}), m
}

// silence ends the automatic PONGs of a puppet that takes part in the history. Each would repeat its claims whenever a timer fires, before
// or after the next event. Its replicas are silenced too, because a PONG moves a replica to the shard that its master is in by then.
func (h *history) silence(m *member) {
	if m.silent {
		return
	}
	m.silent = true
	h.add(caserun.Step("%s set auto=off", m.name))
	if m.joined && len(h.nodes) == 1 { // a PONG may be in flight
		h.add(caserun.Step("%s fence %s link=in within=2s", m.name, h.subject))
	}
	for _, replica := range h.members {
		if replica.puppet && h.masterOf(replica) == m {
			h.silence(replica)
		}
	}
}

// following returns the fields of a replica of a master.
func following(master *member) string {
	return "role=replica replicaof=" + master.id() + " slots=" + cmp.Or(master.fields["slots"], "-") +
		" configEpoch=" + cmp.Or(master.fields["configEpoch"], "0")
}

// join adds a puppet that every real node meets.
func (h *history) join(fields string) *member {
	name := "joined" + strconv.Itoa(len(h.members))
	start := caserun.Step("puppet %s auto=pong %s", name, fields)
	h.add(start)
	for _, node := range h.nodes {
		h.add(caserun.Step("%s CLUSTER MEET $%s.ip $%[2]s.port $%[2]s.cport", node, name), caserun.Await(node, "CLUSTER COUNT-FAILURE-REPORTS $"+name+".id", ":0"))
	}
	m := h.introduce(name, start.Words[1:])
	m.joined = true
	if len(h.nodes) > 1 { // a node that has learned of the puppet by gossip may still be in a handshake
		h.add(caserun.Idle(h.subject, settleTime))
	}
	h.silence(m)
	h.broadcast(m, "PING")
	return m
}

// nextEpoch returns fields with an epoch above all others. It leaves room for the elections that the real nodes have started.
func (h *history) nextEpoch() string {
	epoch := strconv.FormatUint(h.epoch+20, 10)
	return "currentEpoch=" + epoch + " configEpoch=" + epoch
}

// promote lets a puppet win a failover, most often in the subject's shard. The old master may follow it.
func (h *history) promote() bool {
	old := cmp.Or(h.masterOf(h.named(h.subject)), h.named(h.subject))
	if h.IntN(3) == 0 || old.isReplica() {
		if old = h.pick((*member).isMaster); old == nil {
			return false
		}
	}
	if old.puppet {
		h.silence(old)
	}
	winner := h.pick(func(m *member) bool { return m.puppet && h.masterOf(m) == old })
	if winner == nil {
		winner = h.join(following(old))
	}
	h.announce(winner, "role=master slots="+cmp.Or(old.fields["slots"], "-")+" "+h.nextEpoch())
	old.fields["slots"] = "-"
	for _, m := range h.members {
		if !m.puppet && (m == old || h.masterOf(m) == old) {
			m.fields["role"], m.fields["replicaof"] = "replica", winner.id()
		}
	}
	if old.puppet && h.IntN(2) == 0 {
		h.announce(old, following(winner))
		h.last = winner
	}
	return true
}

// follow makes a puppet a replica of another member. It prefers a puppet that has sent gossip, whose failure reports then stop counting.
func (h *history) follow() bool {
	replica := h.pick(func(m *member) bool { return m.puppet })
	if i := slices.IndexFunc(h.sent, func(p sentPacket) bool { return len(p.input) > 0 }); i >= 0 && h.IntN(2) == 0 {
		replica = h.sent[i].from
	}
	master := h.pick(func(m *member) bool { return m.isMaster() && m != replica })
	if replica == nil || master == nil {
		return false
	}
	h.announce(replica, following(master))
	return true
}

// reconfigure makes a puppet announce a setting, as after CONFIG SET. Nothing else changes, so only the setting can make the node save nodes.conf.
func (h *history) reconfigure() bool {
	m := h.pick(func(m *member) bool { return m.puppet })
	if m == nil {
		return false
	}
	flags := "flags=myself," + cmp.Or(m.fields["role"], "master")
	changes := []string{flags + ",nofailover", flags + ",nofailover", flags, "hostname=" + m.name + ".localhost"}
	h.announce(m, changes[h.IntN(len(changes))])
	return true
}

// fail declares a master failed, and allows time for an election to begin.
func (h *history) fail() bool {
	failed := h.pick(func(m *member) bool { return m.puppet && m.isMaster() })
	reporter := h.pick(func(m *member) bool { return m.puppet && m != failed })
	if failed == nil || reporter == nil {
		return false
	}
	h.silence(failed)
	h.send(reporter, "FAIL about="+failed.id(), nil)
	if h.masterOf(h.named(h.subject)) == failed {
		h.add(caserun.Idle(h.subject, "1500ms"))
	}
	return true
}

// earlier returns a packet that was sent, most often by the puppet of the latest event.
func (h *history) earlier(fits func(sentPacket) bool) (p sentPacket, ok bool) {
	from := h.pick(func(m *member) bool {
		return slices.ContainsFunc(h.sent, func(p sentPacket) bool { return p.from == m && fits(p) })
	})
	own := slices.DeleteFunc(slices.Clone(h.sent), func(p sentPacket) bool { return p.from != from || !fits(p) })
	if len(own) == 0 {
		return p, false
	}
	return own[h.IntN(len(own))], true
}

// repeat sends an earlier packet again, in the role that its sender has by now, or from another puppet.
func (h *history) repeat() bool {
	p, ok := h.earlier(func(p sentPacket) bool { return p.kind != "PING" || len(p.words)+len(p.input) > 0 })
	if !ok {
		return false
	}
	if h.IntN(4) == 0 {
		h.last = nil
		p.from = h.pick(func(m *member) bool { return m.puppet })
	}
	if len(p.words) > 0 {
		h.silence(p.from)
	}
	h.send(p.from, strings.Join(append([]string{p.kind}, p.words...), " "), p.input)
	h.last = p.from
	return true
}

// deliverLate sends an earlier packet as it was, although its sender has changed since.
func (h *history) deliverLate() bool {
	p, ok := h.earlier(func(p sentPacket) bool { return !maps.Equal(p.fields, p.from.fields) })
	if !ok || len(h.nodes) > 1 && h.closesCircle(p) {
		return false
	}
	words := []string{p.kind, "flags=myself,master", "replicaof=-"}
	if p.fields["role"] == "replica" {
		words = []string{p.kind, "flags=myself,slave", "replicaof=" + cmp.Or(p.fields["replicaof"], "-")}
	}
	words = append(words, "slots="+cmp.Or(p.fields["slots"], "-"), "configEpoch="+cmp.Or(p.fields["configEpoch"], "0"),
		"currentEpoch="+cmp.Or(p.fields["currentEpoch"], "0"))
	h.silence(p.from)
	h.send(p.from, strings.Join(append(words, p.words...), " "), p.input)
	return true
}

// closesCircle reports whether a packet would create a replication cycle through its sender, which hangs Redis (replica-circle). Package twin
// holds such a mutant back if it has one real node, but can miss the cycle if there are several.
func (h *history) closesCircle(p sentPacket) bool {
	m := &member{fields: p.fields}
	for range h.members {
		if m = h.masterOf(m); m == nil || m == p.from {
			break
		}
	}
	return m == p.from
}

// move reassigns the subject, if it is a replica, to another shard (CLUSTER REPLICATE), or promotes it (CLUSTER FAILOVER TAKEOVER).
func (h *history) move() bool {
	subject := h.named(h.subject)
	if subject.isMaster() {
		return false
	}
	old := h.masterOf(subject)
	if old != nil && old.puppet && h.IntN(3) == 0 {
		h.add(caserun.Step("%s CLUSTER FAILOVER TAKEOVER", h.subject))
		subject.fields["role"], subject.fields["slots"] = "master", old.fields["slots"]
		return true
	}
	master := h.pick(func(m *member) bool { return m.puppet && m.isMaster() && m != old })
	if master == nil {
		master = h.join("role=master " + h.nextEpoch())
	}
	h.add(caserun.Step("%s CLUSTER REPLICATE %s", h.subject, master.id()))
	subject.fields["replicaof"], h.last = master.id(), master
	return true
}
