package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/traffic"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// replayer writes the case for one node of a capture. The node's peers become puppets that send it the same packets, without the heartbeats that say
// nothing new.
type replayer struct {
	*builder
	node    *host
	id      bus.ID                // of the node; zero if the capture has only packets to it
	first   map[*host]*bus.Packet // the first packet of each sender
	fields  map[*host][]string    // what each puppet announces
	reports map[[2]*host]bus.NodeFlags
	known   map[*host]bool // the peers that the node knows at this point
	dialed  map[*host]bool
	silent  map[*host]bool
	// planned holds the commands to the node, and the node's first MEET packet to each peer, by their index among the events. The action of a MEET is nil.
	planned map[int]*session.Action
	elections
}

const failing = bus.FlagPFail | bus.FlagFail

func buildWithPuppets(s *session.Session, t *traffic.Traffic, selected string) (*Result, error) {
	r := &replayer{
		builder: newBuilder(s), first: map[*host]*bus.Packet{}, fields: map[*host][]string{},
		reports: map[[2]*host]bus.NodeFlags{}, known: map[*host]bool{}, dialed: map[*host]bool{}, silent: map[*host]bool{},
		planned: map[int]*session.Action{},
	}
	var err error
	if r.id, err = chooseNode(t, selected); err != nil {
		return nil, err
	}
	r.node = r.newHost(session.Address{})
	r.byID[r.id.String()] = r.node
	for _, n := range t.Nodes {
		if h := r.peer(n.ID); n.Addr.IsValid() {
			h.addr = session.ParseAddress(n.Addr.String())
			r.byAddr[h.addr] = h
		}
	}
	r.study(t)
	if len(r.first) == 0 {
		return nil, errors.New("no packet is complete; capture with tcpdump -s 0, or import only client traffic with --no-bus")
	}
	r.nameHosts()
	r.planConnections()
	r.replacePasswords()
	r.setUpPuppets()
	r.section("the capture")
	i := 0
	for e := range events(t) {
		a, planned := r.planned[i]
		i++
		switch {
		case !planned && !r.concerns(e):
		case s.Limit > 0 && r.commands+r.packets >= s.Limit:
			s.Dropped++
		case a != nil:
			r.perform(a)
			if to := a.Dialed(); to != "" && a.Is("CLUSTER MEET") {
				r.known[r.at(to)] = true
				r.wait(r.node, "snapshot nodes")
			}
		case e.Sender == r.id && !planned:
			r.elect(e)
		case e.Packet.Light:
			r.replayLight(e)
		default:
			r.replay(e)
		}
	}
	r.end()
	return r.finish()
}

// concerns reports whether an event is a complete packet to the node, or the start of a promotion of the node.
func (r *replayer) concerns(e *traffic.Event) bool {
	switch {
	case e.Packet == nil || e.IsCut():
		return false
	case e.Sender == r.id:
		return r.startsPromotion(e.Packet)
	}
	return e.Receiver == r.id && !r.isCastVote(e.Packet)
}

// chooseNode returns the id of the selected node, or else of the one that gets the most commands, then the most packets.
func chooseNode(t *traffic.Traffic, selected string) (id bus.ID, err error) {
	if selected != "" {
		matching := slices.DeleteFunc(slices.Clone(t.Nodes), func(n *traffic.Node) bool { return !n.Is(selected) })
		if len(matching) != 1 {
			return id, fmt.Errorf("--node %s matches %d nodes; %s", selected, len(matching), t.NodeList())
		}
		return matching[0].ID, nil
	}
	const perCommand = 1 << 32
	score := map[bus.ID]int64{}
	for e := range events(t) {
		if e.Command != nil {
			score[e.Receiver] += perCommand
		} else if e.Packet != nil {
			score[e.Receiver]++
		}
	}
	var best int64
	for _, n := range t.Nodes {
		if score[n.ID] > best {
			id, best = n.ID, score[n.ID]
		}
	}
	return id, nil
}

// peer returns the host with an id, and adds a puppet if there is none.
func (r *replayer) peer(id bus.ID) *host {
	h := r.byID[id.String()]
	if h == nil {
		h = r.newHost(session.Address{})
		h.puppet = true
		r.setID(h, id.String())
	}
	return h
}

// study finds all hosts, what the node knows at the start, its commands and its elections.
func (r *replayer) study(t *traffic.Traffic) {
	met := map[*host]bool{} // the node and this peer have been in touch
	clients, i := newClientReader(r.Session), -1
	for e := range events(t) {
		i++
		if e.Command != nil && e.Receiver != r.id {
			r.Note(eventPlace(e), "a command to another node was left out; select that node with --node, or use --no-bus")
			continue
		}
		if a := clients.read(e); a != nil {
			r.byAddr[session.ParseAddress(a.Addr)], r.planned[i] = r.node, a
			if to := a.Dialed(); to != "" {
				if h := r.at(to); h != r.node {
					h.puppet, met[h] = true, met[h] || a.Is("CLUSTER MEET")
				}
			}
		}
		if !e.Bus {
			continue
		}
		if e.Packet == nil || e.IsCut() {
			r.Note(eventPlace(e), "a packet was left out, because it is cut or malformed; slotdiff decode shows it")
			continue
		}
		if e.Packet.Light { // a light header says nothing about its sender
			continue
		}
		from, to := r.peer(e.Sender), r.byID[e.Receiver.String()] // to is nil if the receiver is unknown
		r.studyPacket(e, from)
		r.studyElection(e)
		other := from
		if from == r.node {
			other = to
		}
		if other == nil || from != r.node && to != r.node {
			continue
		}
		isMeet := e.Packet.Type == bus.TypeMeet
		if !met[other] && !isMeet {
			r.known[other] = true
		}
		if from == r.node && isMeet && !met[other] {
			r.planned[i] = nil
		}
		met[other] = true
	}
	for _, h := range r.hosts {
		r.known[h] = r.known[h] || !met[h] && r.first[h] == nil
	}
}

func (r *replayer) studyPacket(e *traffic.Event, from *host) {
	if r.first[from] == nil {
		r.first[from] = e.Packet
	}
	if master := e.Packet.ReplicaOf; !master.IsZero() {
		r.peer(master)
	}
	switch body := e.Packet.Body.(type) {
	case *bus.Fail:
		r.peer(body.About)
	case *bus.Update:
		r.peer(body.Node)
	}
}

func (r *replayer) idRef(id bus.ID) string { return r.peer(id).ref("id").String() }

// announced returns the fields that a puppet must be set to, such as its flags, slots and epochs, so that it sends the same header as p.
func (r *replayer) announced(p *bus.Packet) []string {
	master := "-"
	if !p.ReplicaOf.IsZero() {
		master = r.idRef(p.ReplicaOf)
	}
	return []string{
		"flags=" + bus.Valkey.FlagsText(p.Flags&^(bus.FlagMigrateTo|bus.FlagExtensions)), "replicaof=" + master, "slots=" + slotList(p.Slots),
		fmt.Sprint("currentEpoch=", p.CurrentEpoch), fmt.Sprint("configEpoch=", p.ConfigEpoch),
	}
}

func slotList(s slot.Set) string {
	if s.Empty() {
		return "-"
	}
	return s.String()
}

// fieldStep adds a step whose words are in the syntax of a case, so that they can have references.
func (r *replayer) fieldStep(actor string, words ...string) *scenario.Step {
	s := r.step(actor)
	var err error
	if s.Words, _, err = scenario.ParseWords(strings.Join(words, " ")); err != nil {
		panic("importer: " + err.Error())
	}
	return s
}

// ownID is the id of the node. It is fixed, because puppets that replicate it have to name it before it starts.
var ownID = strings.Repeat("a", idLength)

// setUpPuppets starts the puppets, and then the node. The node's nodes.conf is built from the first packet that the node and each peer sent in the
// capture.
func (r *replayer) setUpPuppets() {
	r.section("set-up")
	puppets := r.hosts[1:]
	for _, h := range puppets {
		r.step("puppet", h.name).Comment = commentText(h.addr.String())
	}
	// A master that sent nothing is known by what its replicas announce.
	state := map[*host]*bus.Packet{}
	for _, h := range r.hosts {
		if p := r.first[h]; p != nil {
			state[h] = p
			if master := r.byID[p.ReplicaOf.String()]; !p.ReplicaOf.IsZero() && r.first[master] == nil {
				state[master] = &bus.Packet{Slots: p.Slots, ConfigEpoch: p.ConfigEpoch, CurrentEpoch: p.CurrentEpoch}
				state[master].Flags, r.known[master] = bus.FlagMaster|bus.FlagMyself, true
			}
		}
	}
	conf, covered := r.nodesConf(state)
	for _, h := range puppets {
		if p := state[h]; p != nil {
			r.fields[h] = r.announced(p)
			fields := strings.ReplaceAll(strings.Join(r.fields[h], " "), r.node.ref("id").String(), ownID)
			r.fieldStep(h.name, "set", fields, "auto=pong")
		} else {
			r.step(h.name, "set", "auto=pong")
		}
	}
	s := r.step("node", r.node.name, "cluster-node-timeout=60000", "cluster-replica-no-failover=yes")
	s.Input, s.Comment = conf, commentText(r.node.addr.String())
	if covered {
		r.wait(r.node, "CLUSTER INFO | cluster_state", "cluster_state:ok")
	}
	r.wait(r.node, "snapshot nodes")
}

// nodesConf returns the lines of the node's nodes.conf, and whether they assign every slot.
func (r *replayer) nodesConf(state map[*host]*bus.Packet) (lines []string, covered bool) {
	var assigned slot.Set
	var epoch uint64
	for _, h := range r.hosts {
		if h != r.node && !r.known[h] {
			continue
		}
		id, addr, flags := ownID, session.LoopbackIP+":0@0", "myself,"
		if h != r.node {
			id, addr, flags = h.ref("id").String(), fmt.Sprintf("%s@%s", h.ref("addr"), h.ref("cport")), ""
		}
		p := state[h]
		if p == nil {
			p = &bus.Packet{}
		}
		role, slots := "master -", p.Slots.Minus(&assigned)
		if master := r.byID[p.ReplicaOf.String()]; !p.ReplicaOf.IsZero() && master != h && (master == r.node || r.known[master]) {
			role = "slave " + strings.Replace(master.ref("id").String(), r.node.ref("id").String(), ownID, 1)
		}
		if !p.ReplicaOf.IsZero() {
			slots = slot.Set{}
		}
		if !slots.Empty() {
			r.voters++
		}
		line := fmt.Sprintf("%s %s %s%s 0 0 %d connected ", id, addr, flags, role, p.ConfigEpoch)
		lines = append(lines, strings.TrimSpace(string(slots.AppendRanges([]byte(line), ' '))))
		assigned, epoch = assigned.Union(&slots), max(epoch, p.ConfigEpoch)
		if h == r.node {
			epoch = max(epoch, p.CurrentEpoch)
		}
	}
	return append(lines, fmt.Sprintf("vars currentEpoch %d lastVoteEpoch 0", epoch)), assigned.Len() == slot.Count
}

// replay writes the steps of a packet, unless it is a heartbeat that says nothing new.
func (r *replayer) replay(e *traffic.Event) {
	p, from := e.Packet, r.peer(e.Sender)
	if from == r.node {
		to := r.peer(e.Receiver)
		r.step(r.node.name, "CLUSTER", "MEET", to.ref("ip"), to.ref("port"), to.ref("cport"))
		r.wait(r.node, "snapshot nodes")
		r.known[to] = true
		r.packets++
		return
	}
	var changed []string
	fields := r.announced(p)
	for _, f := range fields {
		if !slices.Contains(r.fields[from], f) {
			changed = append(changed, f)
		}
	}
	if r.silent[from] {
		changed = append(changed, "auto=pong")
	}
	lines, news := r.body(e, from)
	overrides := packetOverrides(p)
	if p.Type.Gossips() && (p.Type != bus.TypeMeet || r.known[from]) && len(changed) == 0 && !news && len(overrides) == 0 && r.packets > 0 {
		return
	}
	if r.fields[from], r.silent[from] = fields, false; len(changed) > 0 {
		r.fieldStep(from.name, append([]string{"set"}, changed...)...)
	}
	if fail, ok := p.Body.(*bus.Fail); ok && r.peer(fail.About).puppet && !r.silent[r.peer(fail.About)] {
		r.step(r.peer(fail.About).name, "set", "auto=off")
		r.silent[r.peer(fail.About)] = true
	}
	if !r.dialed[from] {
		r.step(from.name, "dial", r.node.name)
		r.dialed[from] = true
	}
	s := r.fieldStep(from.name, slices.Concat([]string{"send", p.Type.String()}, overrides, r.bodyFields(p))...)
	if s.Input = lines; !e.At.IsZero() {
		s.Comment = eventPlace(e)
	}
	r.packets++
	r.known[from] = r.known[from] || p.Type == bus.TypeMeet
	r.step(from.name, "fence", r.node.name, "within=5s")
	switch p.Type {
	case bus.TypeAuthRequest:
		r.step(from.name, "recv", bus.TypeAuthAck.String(), "within=2s")
		r.slowSteps++
	case bus.TypePublish, bus.TypePublishShard:
		r.deliverPacket(p)
	case bus.TypeAuthAck:
		if !r.voting {
			r.wait(r.node, "snapshot nodes")
		}
	case bus.TypeMFStart:
		r.checkAtEnd = true // the node pauses its clients
	default:
		r.wait(r.node, "snapshot nodes")
	}
}

// deliverPacket lets the subscribers read the message of a packet, if it has one.
func (r *replayer) deliverPacket(p *bus.Packet) {
	if body, ok := p.Body.(*bus.Publish); ok {
		name := map[bus.Type]string{bus.TypePublish: "PUBLISH", bus.TypePublishShard: "SPUBLISH"}[p.Type]
		r.deliver(&session.Action{Args: []string{name, string(body.Channel)}})
	}
}

// packetOverrides returns the header fields that must be given in the step that sends p, because they are not part of the puppet's state: an unusual
// protocol version, and message flags.
func packetOverrides(p *bus.Packet) (fields []string) {
	if p.Ver != bus.Version {
		fields = append(fields, fmt.Sprint("ver=", p.Ver))
	}
	if flags := p.MFlags[0] &^ bus.MFlagExtData; flags != 0 {
		fields = append(fields, fmt.Sprintf("mflags=%02x0000", p.MFlags[0]))
	}
	return fields
}

func (r *replayer) bodyFields(p *bus.Packet) []string {
	text := func(key string, value []byte) string { return scenario.Lit(key + "=" + string(value)).String() }
	switch body := p.Body.(type) {
	case *bus.Fail:
		return []string{"about=" + r.idRef(body.About)}
	case *bus.Update:
		return []string{
			"about=" + r.idRef(body.Node), fmt.Sprint("about.configEpoch=", body.ConfigEpoch),
			"about.slots=" + slotList(body.Slots),
		}
	case *bus.Publish:
		return []string{text("channel", body.Channel), text("message", body.Message)}
	case *bus.Module:
		return []string{fmt.Sprintf("module.id=%x module.type=%d", body.ModuleID, body.Type), text("module.payload", body.Payload)}
	}
	return nil
}

// body returns the gossip and the forgotten nodes of a packet as input lines, and whether any of it is new to the node. Other extensions
// are left out: they hold the internal secret, and names and shard ids of the captured cluster.
func (r *replayer) body(e *traffic.Event, from *host) (lines []string, news bool) {
	ping, ok := e.Packet.Body.(*bus.Ping)
	if !ok {
		return nil, false
	}
	for _, g := range ping.Gossip {
		h := r.peer(g.ID)
		key := [2]*host{from, h}
		news = news || r.reports[key] != g.Flags&failing || h != r.node && !r.known[h] && r.known[from]
		r.reports[key], r.known[h] = g.Flags&failing, r.known[h] || r.known[from]
		lines = append(lines, fmt.Sprintf("gossip %s addr=%s@%s flags=%s", h.ref("id"), h.ref("addr"), h.ref("cport"),
			e.Dialect().FlagsText(g.Flags)))
	}
	for i, ext := range ping.Exts {
		id, ttl, ok := ping.ExtForgotten(i)
		if h := r.byID[id.String()]; ext.Type == bus.ExtForgotten && ok && h != nil && h.name != "" {
			news, r.known[h] = news || r.known[h], false
			lines = append(lines, fmt.Sprintf("ext forgotten %s ttl=%d", h.ref("id"), ttl))
		}
	}
	return lines, news
}
