package busgen

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/hazard/avoided"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// NodeTimeout is in milliseconds. It is so long that no protocol timer fires.
const NodeTimeout = 3_600_000

// model predicts what a node does with an episode, using the bundled node's core.
type model struct {
	n     *cluster.Node
	rand  *rand.PCG      // of n
	watch *avoided.Watch // of n
	now   cluster.Time
	links [LinkCount]*modelLink
	byID  map[cluster.LinkID]*modelLink
	next  uint64                  // inbound links so far
	dials map[Link]cluster.LinkID // dialed but not yet connected
	// failed are the dials of the current step that nobody answers.
	failed   []cluster.LinkID
	coverage Coverage
	dialect  bus.Dialect
	// tap, if not nil, gets each outgoing frame.
	tap func(frame []byte)
	// progress gets every input, so that a fault of the core or the codec has its bytes.
	progress *guard.Progress
}

// modelLink is one connection. buf holds received bytes that do not form a packet yet.
type modelLink struct {
	id   cluster.LinkID
	name Link
	buf  []byte
	open bool
	// bound is the first known sender on an inbound link. From then on the link belongs to that node, whatever later headers say.
	bound bus.ID
	// lastPing is the last PING, PONG or MEET on the link.
	lastPing []byte
	// cachedFence repeats lastPing. It is empty until it is needed.
	cachedFence []byte
}

// effect is the model's reaction to an input.
type effect struct {
	// answers counts the frames that go out on each link.
	answers [LinkCount]uint16
	closed  LinkSet
	// unsafe names the reasons why the input is undefined in Redis, or why the model does not predict Redis.
	unsafe []string
	// resized is set if the number of masters with slots has changed. Redis recomputes it between reads, so packets in the same read still
	// see the old number.
	resized bool
}

var localhost = netip.MustParseAddr("127.0.0.1")

func newModel(p *guard.Progress) *model {
	text := fmt.Sprintf("%s :%d@%d myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n", NodeID, NodePort,
		NodePort+bus.PortIncrement)
	saved, err := nodesconf.Parse([]byte(text))
	if err != nil {
		panic("busgen: " + err.Error())
	}
	set := cluster.DefaultSettings(NodePort)
	set.NodeTimeout = NodeTimeout
	set.ReplicaNoFailover = true
	const start = 1_795_000_000_000
	random := rand.NewPCG(1, 2)
	n, err := cluster.New(cluster.Config{Rand: random, Now: start, Saved: saved, Settings: set})
	if err != nil {
		panic("busgen: " + err.Error())
	}
	t := &model{
		n: n, rand: random, now: start, byID: map[cluster.LinkID]*modelLink{}, dials: map[Link]cluster.LinkID{}, progress: p,
		watch: avoided.Start(n, start),
	}
	t.step(cluster.Tick{})
	t.now += MinNodeAge.Milliseconds() // like the nodes of a lane
	t.step(cluster.Tick{})
	return t
}

// meet starts every episode: the node meets the actors, which answer once and then stay silent.
func (t *model) meet(actors []int) {
	t.dialActors(actors)
	for _, a := range actors {
		pong, ping := Handshake(a)
		t.send(pong.Link, pong.Frame)
		t.send(ping.Link, ping.Frame)
	}
}

func (t *model) dialActors(actors []int) {
	for _, a := range actors {
		t.step(cluster.Admin{Request: cluster.Meet{IP: "127.0.0.1", Port: int64(ActorPort(a)), CPort: int64(ActorPort(a) + bus.PortIncrement)}})
	}
	t.settle()
}

// settle runs a tick and completes the node's dials to actors.
func (t *model) settle() effect {
	var all effect
	t.now += 100
	all.add(t.step(cluster.Tick{}))
	for a := range ActorCount {
		name := Link{a, In}
		id, ok := t.dials[name]
		if !ok {
			continue
		}
		delete(t.dials, name)
		l := &modelLink{id: id, name: name, open: true}
		t.links[name.Index()], t.byID[id] = l, l
		all.add(t.step(cluster.LinkUp{Link: id, Local: localhost, Peer: localhost}))
	}
	return all
}

func (e *effect) add(x effect) {
	for l, n := range x.answers {
		e.answers[l] += n
	}
	e.closed |= x.closed
	e.unsafe = append(e.unsafe, x.unsafe...)
	e.resized = e.resized || x.resized
}

// dial opens a link of an actor.
func (t *model) dial(name Link) effect {
	eff := t.close(name)
	t.next++
	l := &modelLink{id: cluster.Inbound(t.next), name: name, open: true}
	t.links[name.Index()], t.byID[l.id] = l, l
	eff.add(t.step(cluster.LinkUp{Link: l.id, Local: localhost, Peer: localhost}))
	return eff
}

// close ends a link from the actor's side.
func (t *model) close(name Link) (eff effect) {
	if !t.open(name) {
		return eff
	}
	l := t.links[name.Index()]
	l.open = false
	return t.step(cluster.LinkDown{Link: l.id, Reason: "EOF"})
}

// open reports whether a link exists and the node has not closed it.
func (t *model) open(name Link) bool {
	l := t.links[name.Index()]
	return l != nil && l.open
}

// pending returns the size of the link's partial packet.
func (t *model) pending(name Link) int {
	if l := t.links[name.Index()]; l != nil && l.open {
		return len(l.buf)
	}
	return 0
}

// send delivers bytes on a link, framed as the node would frame them.
func (t *model) send(name Link, b []byte) (eff effect) {
	if !t.open(name) {
		return eff
	}
	t.progress.Next(b)
	l, rest := t.links[name.Index()], b
	if len(l.buf) > 0 {
		l.buf = append(l.buf, b...)
		rest = l.buf
	}
	for l.open {
		n, err := t.dialect.FrameLen(rest)
		if err != nil {
			n = t.dialect.PrefixLen()
			if !DialsNobody(rest) { // a faulty server may read on
				eff.unsafe = append(eff.unsafe, foreignAddress)
			}
		} else if n == 0 || n > len(rest) {
			break
		}
		t.recv(l, rest[:n:n], &eff)
		rest = rest[n:]
	}
	l.buf = append(l.buf[:0], rest...)
	return eff
}

func (t *model) recv(l *modelLink, frame []byte, eff *effect) {
	t.progress.Next(frame)
	if !DialsNobody(frame) {
		eff.unsafe = append(eff.unsafe, foreignAddress)
		return
	}
	v := t.dialect.Check(frame)
	t.coverage.rule(v.Rule)
	if t.dialect != bus.Redis {
		if v.Rule.Unsafe() {
			eff.unsafe = append(eff.unsafe, v.Rule.String())
		}
		if t.lightFromStranger(l, frame) {
			defer t.drop(l, eff)
		}
		if bus.View(frame).Light() || len(frame) < bus.HeaderLen {
			t.coverage.Frame(t.dialect, frame)
			t.stepInto(cluster.Recv{Link: l.id, Frame: t.forCore(frame)}, eff)
			return
		}
	}
	if eff.resized && v.Action == bus.Accept {
		eff.unsafe = append(eff.unsafe, oneRead)
	}
	size := t.n.Size()
	defer func() { eff.resized = eff.resized || t.n.Size() != size }()
	if len(frame) >= bus.HeaderLen {
		typ := bus.View(frame).Type()
		t.coverage.packet(typ, v.Action)
		if typ.Gossips() && v.Action == bus.Accept {
			l.record(frame)
		}
	}
	if v.Action == bus.Accept && l.bound.IsZero() && l.name.Which != In {
		if id := bus.View(frame).Sender(); t.n.Knows(id) {
			l.bound = id
		}
	}
	t.stepInto(cluster.Recv{Link: l.id, Frame: t.forCore(frame)}, eff)
	if v.Action == bus.Accept && announcesNothing(frame) {
		if name := twin.InvalidAddress(t.n); name != "" {
			eff.unsafe = append(eff.unsafe, name)
		}
	}
	if t.n.FailoverDue() {
		eff.unsafe = append(eff.unsafe, byClock)
	}
}

// announcesNothing reports whether a packet has port 0, or gossip without an address. A node shows such values unchanged.
func announcesNothing(frame []byte) bool {
	v := bus.View(frame)
	if !v.Type().Gossips() {
		return false
	}
	for i, ip := range bus.Addresses(frame) {
		incomplete := v.Port() == 0 || v.CPort() == 0
		if i != bus.OfSender {
			incomplete = ip[0] == 0 || v.Entry(i).Port() == 0 || v.Entry(i).CPort() == 0
		}
		if incomplete {
			return true
		}
	}
	return false
}

// oneRead holds back a packet whose effect depends on whether it is read together with the previous one.
const oneRead = "one-read"

// cutShort holds back a packet or fence that makes the node close another link of a flood, which it may or may not have read by then.
const cutShort = "cut-short"

// byClock holds back a packet that starts the election of a manual failover, which depends on timing.
const byClock = "by-clock"

// record keeps a packet's header for the next fence. Only a PING updates the sender's address, so other types keep the previous one.
func (l *modelLink) record(frame []byte) {
	l.cachedFence = nil
	if bus.View(frame).Type() == bus.TypePing {
		l.lastPing = append(l.lastPing[:0], frame...)
		return
	}
	if len(l.lastPing) == 0 {
		l.lastPing = AppendFence(l.lastPing, l.name, nil)
	}
	var before [bus.HeaderLen]byte
	copy(before[:], l.lastPing)
	l.lastPing = append(l.lastPing[:0], frame...)
	bus.View(l.lastPing).CopyAddress(before[:])
}

// TypeToken names a packet type in coverage tokens and reports. All unknown types have one name.
func TypeToken(t bus.Type) string {
	if !t.Known() {
		return "unknown"
	}
	return t.String()
}

// step feeds the core an event and returns its effect.
func (t *model) step(ev cluster.Event) (eff effect) {
	t.progress.Next(nil)
	t.stepInto(ev, &eff)
	return eff
}

func (t *model) stepInto(ev cluster.Event, eff *effect) {
	t.watch.Before(t.n, t.now, ev)
	if err := t.n.Step(t.now, ev); err != nil {
		panic("busgen: " + err.Error())
	}
	rd := t.n.Ready()
	for i := range rd.Marks {
		name := rd.Marks[i].Name()
		eff.unsafe = append(eff.unsafe, name)
		t.coverage.add("unsafe:" + name)
	}
	if bug := t.watch.After(t.n, t.now, NodeTimeout, rd.Data); bug != "" {
		eff.unsafe = append(eff.unsafe, bug)
	}
	for _, r := range rd.Log {
		t.coverage.log(r.Text)
	}
	for _, op := range rd.Data {
		t.coverage.data(op)
	}
	for _, id := range rd.Close {
		if l := t.byID[id]; l != nil && l.open {
			l.open = false
			eff.closed.Add(l.name)
		}
		maps.DeleteFunc(t.dials, func(_ Link, pending cluster.LinkID) bool { return pending == id })
	}
	for _, d := range rd.Dial {
		t.dialed(d)
	}
	failed := t.failed
	t.failed = nil
	for _, s := range rd.Send {
		if t.tap != nil {
			t.tap(s.Frame)
		}
		t.coverage.send(bus.View(s.Frame).Type())
		if l := t.byID[s.Link]; l != nil && l.open && isAnswer(l.name, s.Frame) {
			eff.answers[l.name.Index()]++
		}
	}
	for _, id := range failed { // rd is invalid from here on
		t.stepInto(cluster.LinkDown{Link: id, Reason: "refused"}, eff)
	}
}

// dialed records a dial to an actor. Any other dial fails, because nothing listens.
func (t *model) dialed(d cluster.Dial) {
	ip, err := netip.ParseAddr(d.Host)
	a := d.Port - actorPort0 - bus.PortIncrement
	toActor := err == nil && ip == localhost && a >= 0 && a < ActorCount
	if toActor {
		name := Link{a, In}
		if old := t.links[name.Index()]; old != nil && old.open {
			old.open = false // the new link takes over the name, and the old one is no longer used
		}
		if older, ok := t.dials[name]; ok {
			t.failed = append(t.failed, older)
		}
		t.dials[name] = d.Link
		return
	}
	t.failed = append(t.failed, d.Link)
}

// isAnswer reports whether the fuzzer waits for a frame from the node. On a link that the node dialed it waits only for PONGs.
func isAnswer(l Link, frame []byte) bool {
	return l.Which != In || bus.View(frame).Type() == bus.TypePong
}

// received returns the node's count of received packets.
func (t *model) received() (n uint64) {
	st := t.n.Stats()
	for _, k := range st.Received {
		n += k
	}
	return n
}

// admin feeds the core a client's command. It returns false for a command that the model does not know.
func (t *model) admin(args []string) (effect, bool) {
	req, ok := twin.Request(args)
	if !ok {
		return effect{}, false
	}
	return t.step(cluster.Admin{Request: req}), true
}

// AppendFence appends a PING that repeats the header of the packet last, so that its only effect is a PONG. If last is empty it uses the
// actor's template.
func AppendFence(dst []byte, l Link, last []byte) []byte {
	p := &bus.Packet{Header: Template(l.Actor)}
	if q, err := guard.Parse(bus.Redis, last); err == nil {
		p.Header = q.Header
		if ping, ok := q.Body.(*bus.Ping); ok {
			p.Body = &bus.Ping{Exts: lasting(ping.Exts)}
		}
	}
	mflags := p.MFlags
	p.Type = bus.TypePing
	p.Seal()
	if mflags.Has(bus.MFlagExtData) {
		p.MFlags = mflags
	}
	return p.Append(dst)
}

// fence returns the current fence of an open link.
func (t *model) fence(l Link) []byte {
	tl := t.links[l.Index()]
	if len(tl.cachedFence) == 0 {
		// Earlier steps still refer to the old fence, so this allocates a new one.
		tl.cachedFence = AppendFence(nil, l, tl.lastPing)
	}
	return tl.cachedFence
}

// MinNodeAge is the model's age when an episode starts. A master in the fail state does not compute the cluster size during its first two
// seconds (CLUSTER_WRITABLE_DELAY).
const MinNodeAge = 3 * time.Second
