package packets

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"net/netip"

	fuzztwin "github.com/slotdiff/slotdiff/fuzz/twin"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// nodeTimeout of all nodes is so long that no timer of the protocol plays a part, ms.
const nodeTimeout = 3_600_000

// twin is the bundled node's core as a prediction of what a node does with an episode.
type twin struct {
	n     *cluster.Node
	rand  *rand.PCG // of n
	now   cluster.Time
	links [linkCount]*twinLink
	byID  map[cluster.LinkID]*twinLink
	next  uint64                  // inbound links so far
	dials map[Link]cluster.LinkID // dialled, and not yet there
	// failed are the dials of the step that is being taken which nobody answers.
	failed []cluster.LinkID
	acts   tokens
	// sent are digests of the frames that were sent, in order; kept only where it is not nil.
	sent []uint64
}

// twinLink is one connection. What the node receives on it has not been framed yet.
type twinLink struct {
	id   cluster.LinkID
	name Link
	buf  []byte
	open bool
	// bound is the first sender that the node knew on a link that it accepted: from then on the link belongs to it, whatever the
	// headers say.
	bound bus.ID
	// said is the header and extensions of the last packet that said something of its sender.
	said []byte
	// greeting is the fence that repeats said; empty: not made yet.
	greeting []byte
}

// effect is what an input came to.
type effect struct {
	// answers counts the frames that go out on each link.
	answers [linkCount]uint16
	closed  linkSet
	// unsafe are the names of rules by which the input leaves what Redis defines.
	unsafe []string
	// resized means that the number of masters with slots has changed, which Redis counts between two reads: what is read in one go with
	// the packet that changed it is judged by the number of before.
	resized bool
}

var digestSeed = maphash.MakeSeed()

var here = netip.MustParseAddr("127.0.0.1")

func newTwin() *twin {
	text := fmt.Sprintf("%s :%d@%d myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n", nodeID, nodePort, nodePort+busOffset)
	saved, err := nodesconf.Parse([]byte(text))
	if err != nil {
		panic("fuzz/packets: " + err.Error())
	}
	set := cluster.DefaultSettings(nodePort)
	set.NodeTimeout = nodeTimeout
	set.ReplicaNoFailover = true
	const start = 1_795_000_000_000
	random := rand.NewPCG(1, 2)
	n, err := cluster.New(cluster.Config{Rand: random, Now: start, Saved: saved, Settings: set})
	if err != nil {
		panic("fuzz/packets: " + err.Error())
	}
	t := &twin{
		n: n, rand: random, now: start, byID: map[cluster.LinkID]*twinLink{}, dials: map[Link]cluster.LinkID{},
	}
	t.step(cluster.Tick{})
	t.now += age.Milliseconds() // as are the nodes of a lane
	t.step(cluster.Tick{})
	return t
}

// meet is the beginning of every episode: the node meets actors, who answer once and are then silent.
func (t *twin) meet(actors []int) {
	for _, a := range actors {
		t.step(cluster.Admin{Request: cluster.Meet{IP: "127.0.0.1", Port: int64(actorPort(a)), CPort: int64(actorPort(a) + busOffset)}})
	}
	t.settle()
	for _, a := range actors {
		h := template(a)
		h.Type = bus.TypePong
		l := Link{a, In}
		t.send(l, (&bus.Packet{Header: h}).Seal().Append(nil))
		t.send(l, appendFence(nil, l, nil))
	}
}

// settle lets the node dial whom it wants to dial, and answers for those who listen.
func (t *twin) settle() effect {
	var all effect
	t.now += 100
	all.add(t.step(cluster.Tick{}))
	for a := range actorCount {
		name := Link{a, In}
		id, ok := t.dials[name]
		if !ok {
			continue
		}
		delete(t.dials, name)
		l := &twinLink{id: id, name: name, open: true}
		t.links[name.index()], t.byID[id] = l, l
		all.add(t.step(cluster.LinkUp{Link: id, Local: here, Peer: here}))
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
func (t *twin) dial(name Link) effect {
	eff := t.close(name)
	t.next++
	l := &twinLink{id: cluster.Inbound(t.next), name: name, open: true}
	t.links[name.index()], t.byID[l.id] = l, l
	eff.add(t.step(cluster.LinkUp{Link: l.id, Local: here, Peer: here}))
	return eff
}

// close ends a link from the actor's side.
func (t *twin) close(name Link) (eff effect) {
	l := t.links[name.index()]
	if l == nil || !l.open {
		return eff
	}
	l.open = false
	return t.step(cluster.LinkDown{Link: l.id, Reason: "EOF"})
}

// open reports whether a link is there and not closed by the node.
func (t *twin) open(name Link) bool {
	l := t.links[name.index()]
	return l != nil && l.open
}

// pending is how many bytes the node has of a packet that is not yet whole.
func (t *twin) pending(name Link) int {
	if l := t.links[name.index()]; l != nil && l.open {
		return len(l.buf)
	}
	return 0
}

// send gives bytes to a link, as the node frames them.
func (t *twin) send(name Link, b []byte) (eff effect) {
	l := t.links[name.index()]
	if l == nil || !l.open {
		return eff
	}
	rest := b
	if len(l.buf) > 0 {
		l.buf = append(l.buf, b...)
		rest = l.buf
	}
	for l.open {
		n, err := bus.FrameLen(rest)
		if err != nil {
			n = bus.PrefixLen
		} else if n == 0 || n > len(rest) {
			break
		}
		t.recv(l, rest[:n:n], &eff)
		rest = rest[n:]
	}
	l.buf = append(l.buf[:0], rest...)
	return eff
}

func (t *twin) recv(l *twinLink, frame []byte, eff *effect) {
	if !dialsNobody(frame) {
		eff.unsafe = append(eff.unsafe, abroad)
		return
	}
	v := bus.Check(frame)
	t.acts.rule(v.Rule)
	if eff.resized && v.Action == bus.Accept {
		eff.unsafe = append(eff.unsafe, oneRead)
	}
	size := t.n.Size()
	defer func() { eff.resized = eff.resized || t.n.Size() != size }()
	if len(frame) >= bus.HeaderLen {
		typ := bus.View(frame).Type()
		t.acts.packet(typ, v.Action)
		if typ.Gossips() && v.Action == bus.Accept {
			l.hear(frame)
		}
	}
	if v.Action == bus.Accept && l.bound.IsZero() && l.name.Which != In {
		if id := bus.View(frame).Sender(); t.n.Knows(id) {
			l.bound = id
		}
	}
	t.stepInto(cluster.Recv{Link: l.id, Frame: frame}, eff)
	if v.Action == bus.Accept && announcesNothing(frame) {
		if name := fuzztwin.Misplaced(t.n); name != "" {
			eff.unsafe = append(eff.unsafe, name)
		}
	}
	if t.n.FailoverDue() {
		eff.unsafe = append(eff.unsafe, byClock)
	}
}

// announcesNothing reports whether a packet has a port 0, or gossip without an address. A node shows them as it was told.
func announcesNothing(frame []byte) bool {
	v := bus.View(frame)
	if !v.Type().Gossips() {
		return false
	}
	for i, ip := range bus.Addresses(frame) {
		if i == bus.OfSender && (v.Port() == 0 || v.CPort() == 0) ||
			i != bus.OfSender && (ip[0] == 0 || v.Entry(i).Port() == 0 || v.Entry(i).CPort() == 0) {
			return true
		}
	}
	return false
}

// oneRead is what is neither side's fault: what a packet does depends on whether it is read together with the one before.
const oneRead = "one-read"

// cutShort is a packet, or a fence, that makes the node close another link of a flood, of which it may have read all or nothing by then.
const cutShort = "cut-short"

// byClock is what a clock decides: an election that a manual failover starts.
const byClock = "by-clock"

// hear keeps what a packet says of its sender. Only a PING tells an address, so that of any other is not kept.
func (l *twinLink) hear(frame []byte) {
	l.greeting = nil
	if bus.View(frame).Type() == bus.TypePing {
		l.said = append(l.said[:0], frame...)
		return
	}
	if len(l.said) == 0 {
		l.said = appendFence(l.said, l.name, nil)
	}
	var before [bus.HeaderLen]byte
	copy(before[:], l.said)
	l.said = append(l.said[:0], frame...)
	bus.View(l.said).CopyAddress(before[:])
}

func typeToken(t bus.Type) string {
	if !t.Known() {
		return "unknown"
	}
	return t.String()
}

// step gives the core an event, nil: none, and takes what comes of it.
func (t *twin) step(ev cluster.Event) (eff effect) {
	t.stepInto(ev, &eff)
	return eff
}

func (t *twin) stepInto(ev cluster.Event, eff *effect) {
	if ev != nil {
		if err := t.n.Step(t.now, ev); err != nil {
			panic("fuzz/packets: " + err.Error())
		}
	}
	rd := t.n.Ready()
	for i := range rd.Marks {
		name := rd.Marks[i].Name()
		eff.unsafe = append(eff.unsafe, name)
		t.acts.add("unsafe:" + name)
	}
	for _, r := range rd.Log {
		t.acts.log(r.Text)
	}
	for _, op := range rd.Data {
		t.acts.data(op)
	}
	for _, id := range rd.Close {
		if l := t.byID[id]; l != nil && l.open {
			l.open = false
			eff.closed.add(l.name)
		}
		for name, pending := range t.dials {
			if pending == id {
				delete(t.dials, name)
			}
		}
	}
	for _, d := range rd.Dial {
		t.dialled(d)
	}
	failed := t.failed
	t.failed = nil
	for _, s := range rd.Send {
		if t.sent != nil {
			t.sent = append(t.sent, maphash.Bytes(digestSeed, s.Frame))
		}
		t.acts.send(bus.View(s.Frame).Type())
		if l := t.byID[s.Link]; l != nil && l.open && isAnswer(l.name, s.Frame) {
			eff.answers[l.name.index()]++
		}
	}
	for _, id := range failed { // rd is of the past from here on
		t.stepInto(cluster.LinkDown{Link: id, Reason: "refused"}, eff)
	}
}

// dialled notes a dial to an actor; any other fails, as nobody listens.
func (t *twin) dialled(d cluster.Dial) {
	ip, err := netip.ParseAddr(d.Host)
	a := d.Port - actorPort0 - busOffset
	if err == nil && ip == here && a >= 0 && a < actorCount {
		name := Link{a, In}
		if old := t.links[name.index()]; old != nil && old.open {
			old.open = false // the newer one has the name; the older is not spoken to any more
		}
		if older, ok := t.dials[name]; ok {
			t.failed = append(t.failed, older)
		}
		t.dials[name] = d.Link
		return
	}
	t.failed = append(t.failed, d.Link)
}

// isAnswer reports whether a frame that the node sends is waited for: on a link that the node dialled only PONGs are.
func isAnswer(l Link, frame []byte) bool {
	return l.Which != In || bus.View(frame).Type() == bus.TypePong
}

// received is how many packets the node has counted.
func (t *twin) received() (n uint64) {
	st := t.n.Stats()
	for _, k := range st.Received {
		n += k
	}
	return n
}

// admin gives the node a client's command. It reports false for one that the twin does not know.
func (t *twin) admin(args []string) (effect, bool) {
	req, ok := fuzztwin.Request(args)
	if !ok {
		return effect{}, false
	}
	return t.step(cluster.Admin{Request: req}), true
}

// appendFence appends a PING that repeats what was last said on a link, so that its only effect is its PONG. With nothing
// said it is what the actor is by itself.
func appendFence(dst []byte, l Link, said []byte) []byte {
	p := &bus.Packet{Header: template(l.Actor)}
	if q, err := bus.Parse(said); err == nil {
		p.Header = q.Header
		body := &bus.Ping{}
		if ping, ok := q.Body.(*bus.Ping); ok {
			for _, e := range ping.Exts {
				if e.Type != bus.ExtForgotten {
					body.Exts = append(body.Exts, e)
				}
			}
		}
		p.Body = body
	}
	mflags := p.MFlags
	p.Type = bus.TypePing
	p.Seal()
	if mflags.Has(bus.MFlagExtData) {
		p.MFlags = mflags
	}
	return p.Append(dst)
}

// fence is the fence for a link as it is now.
func (t *twin) fence(l Link) []byte {
	tl := t.links[l.index()]
	if tl == nil {
		return appendFence(nil, l, nil)
	}
	if len(tl.greeting) == 0 {
		// A fence that was handed out before stays as it is.
		tl.greeting = appendFence(nil, l, tl.said)
	}
	return tl.greeting
}
