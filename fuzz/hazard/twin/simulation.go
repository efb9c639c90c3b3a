package twin

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/hazard/avoided"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// start is the virtual time at which every run begins, in Unix milliseconds.
const start cluster.Time = 1_795_000_000_000

var localhost = netip.MustParseAddr("127.0.0.1")

// simulation is the state of one run of a case.
type simulation struct {
	source    *scenario.Case
	now       cluster.Time
	fullWaits bool // waits take all their time
	actors    map[string]*actor
	nodes     []*node
	due       []func() // pending deliveries, in order
	// onFrame is called before a node processes a frame. It returns false to end the run.
	onFrame func(*Frame) bool
	// onUnsafe is called with the name of an input that Redis does not survive.
	onUnsafe func(name string)
	// departure is the first bug of Redis that a core has avoided.
	departure string
	done      bool
	// fault is set once a core has panicked or looped. That ends the run.
	fault *guard.Bug
}

// actor is a node or a puppet.
type actor struct {
	id   string
	port uint16 // the client port; the bus port has the usual offset
	node *node  // nil for a puppet
	puppet.Template
	links   []*link // of a puppet, the oldest first
	inbound int     // links that nodes have opened to it so far
}

func (a *actor) isRunningNode() bool { return a != nil && a.node != nil && a.node.core != nil }

// node is a core with its links.
type node struct {
	*actor
	core       *cluster.Node
	watch      *avoided.Watch // of core
	set        cluster.Settings
	saved      []byte
	links      map[cluster.LinkID]*link
	accepted   uint64
	subscribed bool
	// injections counts its steps "inject", and marks names the unsafe inputs that it has met since the last one began.
	injections int
	marks      []string
}

// link is a connection. One end is always a node's; the other is a puppet's or another node's.
type link struct {
	node     *node
	id       cluster.LinkID
	owner    *actor // the puppet at the other end, or nil for a node
	name     string // as the puppet calls it
	other    *link  // the other node's end of the connection
	buf      []byte // a partial frame
	open     bool
	received []bus.Type // packets that the puppet has not consumed yet
}

func newSimulation(c *scenario.Case, steps []*verb.Reading, fullWaits bool) *simulation {
	s := &simulation{source: c, now: start, fullWaits: fullWaits, actors: map[string]*actor{}}
	port := uint16(16384)
	for _, st := range steps {
		var name string
		switch op := st.Op.(type) {
		case *verb.StartNode:
			name = op.Name
		case *verb.StartPuppet:
			name = op.Name
		default:
			continue
		}
		id := puppet.ID(0, name)
		s.actors[name] = &actor{id: id.String(), port: port, Template: puppet.NewTemplate(id, port+bus.PortIncrement)}
		port++
	}
	return s
}

// lookup resolves a reference.
func (s *simulation) lookup(ref scenario.Ref) (string, error) {
	a := s.actors[ref.Name]
	if a == nil {
		return "", fmt.Errorf("%s: there is no such actor", ref)
	}
	switch ref.Field {
	case "id":
		return a.id, nil
	case "addr":
		return fmt.Sprintf("127.0.0.1:%d", a.port), nil
	case "port":
		return strconv.Itoa(int(a.port)), nil
	case "cport":
		return strconv.Itoa(int(a.port) + bus.PortIncrement), nil
	}
	return "127.0.0.1", nil
}

// expand resolves the references in words, and drops the words in which that fails.
func (s *simulation) expand(words []scenario.Word) (out []string) {
	for _, w := range words {
		if text, err := w.Expand(s.lookup); err == nil {
			out = append(out, text)
		}
	}
	return out
}

// run performs the steps until one ends the run.
func (s *simulation) run(steps []*verb.Reading) {
	for _, st := range steps {
		if st.Op != nil {
			s.perform(st)
			s.settle()
		}
		if s.done {
			return
		}
	}
}

func (s *simulation) perform(st *verb.Reading) {
	a := s.actors[st.Actor]
	switch op := st.Op.(type) {
	case *verb.StartNode:
		s.startNode(op)
	case *verb.StartPuppet:
		s.setFields(s.actors[op.Name], op.Fields)
	case *verb.Set:
		s.setFields(a, op.Fields)
	case *verb.Dial:
		s.dial(a, s.actors[op.To], s.text(op.Link))
	case *verb.CloseLink:
		if l := a.link(s.text(op.Link)); l != nil {
			s.disconnect(l)
		}
	case *verb.SendPacket:
		if l := a.link(s.text(op.Link)); l != nil {
			frame := s.frame(a, &op.Packet)
			for range min(max(op.Times, 1), maxRepeats) {
				s.receive(l, frame)
			}
		}
	case *verb.Fence: // a node ignores a fence packet, unless its bytes complete a truncated packet
		if l := a.link(s.text(op.Link)); l != nil && len(l.buf) > 0 {
			if frame, err := a.Build(execute.FencePacket(), nil); err == nil {
				s.receive(l, frame)
			}
		}
	case *verb.RecvPacket:
		s.await(a, &op.Awaited)
	case *verb.Reply:
		if l := s.await(a, &op.Awaited); l != nil {
			s.receive(l, s.frame(a, &op.Packet))
		}
	case *verb.Command:
		if !slices.ContainsFunc(st.Step.Expect, refusesForKeys) {
			s.command(a, s.expand(op.Words))
		}
	case *verb.Send:
		for _, words := range op.Commands {
			s.command(a, s.expand(words))
		}
	case *verb.Wait:
		s.wait(op.For)
		s.awaitRequest(s.actors[op.Node], st.Step.Expect)
	case *verb.Agree:
		s.wait(op.Within)
	case *verb.Kill:
		s.kill(s.actors[op.Node])
	case *verb.Restart:
		s.kill(s.actors[op.Node])
		s.restart(s.actors[op.Node])
	default:
		if packetmatrix.IsStep(st.Step) {
			s.inject(a, st.Step)
		}
	}
}

// refusesForKeys reports whether a recorded answer refuses a command because the node has keys, of which the simulation knows nothing.
func refusesForKeys(answer string) bool {
	return strings.HasPrefix(answer, "-ERR") && (strings.Contains(answer, " keys") || strings.Contains(answer, "must be empty"))
}

// maxRepeats caps the repeats of a packet, because more copies reach nothing new.
const maxRepeats = 64

func (s *simulation) text(w scenario.Word) string {
	text, _ := w.Expand(s.lookup) // an unresolved name matches no link
	return text
}

// setFields changes a puppet's template.
func (s *simulation) setFields(a *actor, fields []scenario.Word) {
	if a == nil || a.node != nil || a.Set(s.expand(fields)...) != nil {
		return // case validation reports it
	}
	a.id = a.Header.Sender.String()
}

// frame builds a puppet's packet, or returns nil.
func (s *simulation) frame(a *actor, p *verb.Packet) []byte {
	lines := make([]string, len(p.Lines))
	for i, l := range p.Lines {
		lines[i], _ = scenario.ExpandText(l, s.lookup) // an unresolved line fails in Build
	}
	frame, err := a.Build(s.expand(append([]scenario.Word{p.Type}, p.Fields...)), lines)
	if err != nil {
		return nil
	}
	return frame
}

// link returns the open link with that name, the default link for "", or nil.
func (a *actor) link(name string) *link {
	if a == nil {
		return nil
	}
	var last, out *link
	for _, l := range a.links {
		switch {
		case !l.open:
		case name == l.name, name == puppet.In && l.inbound():
			return l
		default:
			if last = l; l.name == puppet.Out {
				out = l
			}
		}
	}
	if name != "" {
		return nil
	}
	return cmp.Or(out, last)
}

func (l *link) inbound() bool { return !l.id.Inbound() } // from the puppet's point of view

// await waits for the oldest matching packet and returns its link, or nil on timeout.
func (s *simulation) await(a *actor, want *verb.Awaited) *link {
	if a == nil {
		return nil
	}
	name := s.text(want.Link)
	for end := s.now + want.Within.Milliseconds(); ; s.tick() {
		for _, l := range a.links {
			matches := name == "" || name == l.name || name == puppet.In && l.inbound()
			if !matches {
				continue
			}
			if i := slices.IndexFunc(l.received, func(t bus.Type) bool { return want.Type == nil || *want.Type == t }); i >= 0 {
				l.received = l.received[i+1:]
				return l
			}
		}
		if s.now >= end || s.done {
			return nil
		}
	}
}

// A wait lasts at most quick in the run with short waits, and at most longest in the other.
const (
	quick   = 300 * time.Millisecond
	longest = 30 * time.Second
)

func (s *simulation) wait(d time.Duration) {
	if d = min(d, longest); !s.fullWaits {
		d = min(d, quick)
	}
	for end := s.now + d.Milliseconds(); s.now < end && !s.done; {
		s.tick()
	}
}

// awaitRequest prolongs a wait for the epoch of a scheduled election until the node has asked for votes. The votes that follow would
// otherwise look early.
func (s *simulation) awaitRequest(a *actor, expected []string) {
	if !a.isRunningNode() {
		return
	}
	core := a.node.core
	if !slices.Contains(expected, fmt.Sprint("cluster_current_epoch:", core.Epochs().Current+1)) {
		return
	}
	for end := s.now + longest.Milliseconds(); core.Election().Scheduled && s.now < end && !s.done; {
		s.tick()
	}
}

// tick advances the time by one cron period.
func (s *simulation) tick() {
	s.now += 100
	for _, n := range s.nodes {
		if n.core != nil && n.core.NextTick() <= s.now {
			n.step(s, cluster.Tick{})
		}
	}
	s.settle()
}

// settle performs the pending deliveries.
func (s *simulation) settle() {
	for len(s.due) > 0 && !s.done {
		next := s.due[0]
		s.due = s.due[1:]
		next()
	}
}

// startNode starts a node from the step's nodes.conf, if it has one.
func (s *simulation) startNode(op *verb.StartNode) {
	a := s.actors[op.Name]
	n := &node{actor: a, set: cluster.DefaultSettings(int(a.port))}
	a.node, s.nodes = n, append(s.nodes, n)
	for _, d := range op.Directives {
		n.configure(d.Key, s.text(d.Value))
	}
	for _, line := range op.Lines {
		if strings.HasPrefix(line, "file ") {
			break
		}
		text, _ := scenario.ExpandText(line, s.lookup)
		n.saved = append(append(n.saved, text...), '\n')
	}
	s.restart(a)
}

// restart starts a node from what it has saved.
func (s *simulation) restart(a *actor) {
	if a == nil || a.node == nil {
		return
	}
	n := a.node
	text := n.saved
	if text == nil {
		text = fmt.Appendf(nil, "%s :0@0 myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n", a.id)
	}
	if !bytes.Contains(text, []byte("\nvars ")) { // Redis does not require the vars line
		text = append(slices.Clip(text), "vars currentEpoch 0 lastVoteEpoch 0\n"...)
	}
	saved, err := nodesconf.Parse(text)
	if err != nil {
		return // the node refuses to start
	}
	if n.core, err = cluster.New(cluster.Config{
		Rand: rand.NewPCG(uint64(a.port), 1), Now: s.now, Saved: saved, Settings: n.set,
	}); err != nil {
		n.core = nil
		return
	}
	n.links, n.watch = map[cluster.LinkID]*link{}, avoided.Start(n.core, s.now)
	a.id = n.core.ID().String()
	n.step(s, cluster.Tick{})
}

func (s *simulation) kill(a *actor) {
	if !a.isRunningNode() {
		return
	}
	n := a.node
	n.core = nil
	for _, l := range n.links { // order-free: nothing is delivered before settle
		l.open = false
		if l.other != nil {
			s.disconnect(l.other)
		}
	}
}

// command applies the commands that affect the cluster core, and ignores the others.
func (s *simulation) command(a *actor, args []string) {
	if !a.isRunningNode() || len(args) == 0 {
		return
	}
	switch n := a.node; strings.ToUpper(args[0]) {
	case "CLUSTER":
		if req, ok := Request(args); ok {
			n.step(s, cluster.Admin{Request: req})
		}
	case "CONFIG":
		for i := 2; i+1 < len(args) && strings.EqualFold(args[1], "set"); i += 2 {
			n.configure(args[i], args[i+1])
		}
		n.step(s, cluster.Admin{Request: cluster.Configure{Settings: n.set}})
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE":
		n.subscribed = true
	}
}

// configure applies the directives that affect how packets are processed.
func (n *node) configure(key, value string) {
	value, _, _ = strings.Cut(value, "\x00") // a C string
	number, err := strconv.Atoi(value)
	switch strings.ToLower(key) {
	case "cluster-node-timeout":
		if err == nil && number > 0 {
			n.set.NodeTimeout = cluster.Time(number)
		}
	case "cluster-announce-ip":
		n.set.AnnounceIP = value
	case "cluster-announce-port":
		n.set.AnnouncePort = number
	case "cluster-announce-bus-port":
		n.set.AnnounceBusPort = number
	case "cluster-replica-no-failover", "cluster-slave-no-failover":
		n.set.ReplicaNoFailover = value == "yes"
	case "cluster-replica-validity-factor", "cluster-slave-validity-factor":
		if err == nil && number >= 0 {
			n.set.ReplicaValidityFactor = number
		}
	case "cluster-allow-replica-migration":
		n.set.AllowReplicaMigration = value == "yes"
	}
}
