package busgen

import (
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// plan describes a packet to generate: its seed or type, the mutated fields and the disruption of the stream.
type plan struct {
	seed       int16 // index into seeds, or -1
	typ        bus.Type
	field      [3]int8 // indices into fields, or -1
	disruption int8    // argument of disrupt, or -1
	light      bool    // the header is a light one
}

var fieldCounts = []int{0, 0, 1, 1, 1, 2, 3}

func (g *generator) plan() plan {
	p := plan{seed: -1, field: noFields, disruption: -1}
	if g.oneIn(6) {
		p.seed = int16(g.Intn(len(seeds())))
	} else {
		p.typ = g.packetType()
	}
	n := len(fields)
	if !g.Solo {
		n -= soloFields
	}
	for i := range pick(g.rng, fieldCounts) {
		f := g.Intn(n)
		if fields[f].costly && !g.oneIn(6) {
			f = g.Intn(n)
		}
		p.field[i] = int8(f)
	}
	if g.oneIn(24) {
		p.disruption = int8(g.Intn(disruptions))
	}
	return p
}

// String names a plan, for reports.
func (p plan) String() string {
	s := "packet:" + TypeToken(p.typ)
	if p.seed >= 0 {
		s = "seed:" + seeds()[p.seed].name
	}
	if p.light {
		s += "+light"
	}
	for _, f := range p.field {
		if f >= 0 {
			s += "+" + fields[f].name
		}
	}
	return s
}

// packet generates the next packet for a link, from the actor's header or from a corpus packet with the actor as sender.
func (g *generator) packet(l Link, pl plan) Op {
	a := l.Actor
	op := Op{Link: l, plan: pl}
	p := &g.pkt
	if pl.seed >= 0 {
		g.fromSeed(seeds()[pl.seed], a)
	} else {
		p.Header = g.self[a]
		p.Type = pl.typ
		g.body(p, a)
	}
	afterSeal := false
	for _, i := range pl.field {
		if i >= 0 && fields[i].afterSeal {
			afterSeal = true
		} else if i >= 0 {
			fields[i].set(g, p)
		}
	}
	flag := p.MFlags
	p.Seal()
	if g.oneIn(10) {
		p.MFlags = flag // extensions without the flag that says so
	}
	if !afterSeal && p.Type.Gossips() && g.oneIn(3) {
		g.persist(a, p)
	}
	for _, i := range pl.field {
		if i >= 0 && fields[i].afterSeal {
			fields[i].set(g, p)
		}
	}
	op.Frame = g.frame(p)
	if pl.disruption >= 0 {
		g.disrupt(&op, int(pl.disruption))
	}
	if g.oneIn(64) {
		op.Times = 2 + g.Intn(30)
	}
	if g.oneIn(24) {
		for at := g.Intn(64); at < len(op.Frame) && len(op.Cuts) < 4; at += 1 + g.Intn(3000) {
			op.Cuts = append(op.Cuts, at)
		}
	}
	return op
}

// fromSeed makes a seed the packet under construction, with actor a as its sender.
func (g *generator) fromSeed(s *seed, a int) *bus.Packet {
	p := &g.pkt
	s.fill(p, a, &g.self[a])
	if ping, ok := p.Body.(*bus.Ping); ok && (g.Shared || g.Dialect != bus.Redis) {
		ping.Exts = slices.DeleteFunc(ping.Exts, isValkeyExt) // the seeds are Redis's, with its secret
	}
	return p
}

// persist makes a packet's header and extensions the actor's own from now on.
func (g *generator) persist(a int, p *bus.Packet) {
	h := p.Header
	h.Sender, h.Count, h.Extensions, h.TotLen, h.Type = ActorIDs[a], 0, 0, 0, 0
	h.Port, h.CPort = ActorPort(a), ActorPort(a)+bus.PortIncrement
	h.MFlags, h.IP, h.PPort = bus.MFlags{}, bus.IP{}, 0
	g.self[a] = h
	if body, ok := p.Body.(*bus.Ping); ok {
		g.exts[a] = lasting(body.Exts)
	}
}

// lasting returns the extensions that a node repeats in every packet.
func lasting(exts []bus.Extension) []bus.Extension {
	return slices.DeleteFunc(slices.Clone(exts), func(e bus.Extension) bool { return e.Type == bus.ExtForgotten })
}

// body generates the body for the packet's type.
func (g *generator) body(p *bus.Packet, a int) {
	switch p.Type {
	case bus.TypePing, bus.TypePong, bus.TypeMeet:
		b := &bus.Ping{}
		for range pick(g.rng, []int{0, 0, 0, 1, 1, 2, 5}) {
			b.Gossip = append(b.Gossip, g.gossip())
		}
		if g.oneIn(2) {
			b.Exts = append(b.Exts, g.exts[a]...)
		}
		for range pick(g.rng, []int{0, 0, 0, 1, 2}) {
			b.Exts = append(b.Exts, g.extension())
		}
		p.Body = b
		if p.Type == bus.TypeMeet {
			g.addressOnce(p, a)
		}
	case bus.TypeFail:
		p.Body = &bus.Fail{About: g.id()}
	case bus.TypePublish, bus.TypePublishShard:
		texts := [][]byte{[]byte("c"), {}, []byte("m\x00\r\n"), make([]byte, 300)}
		channel := pick(g.rng, texts)
		if g.oneIn(2) {
			channel = []byte(pick(g.rng, ShardChannels))
		}
		p.Body = &bus.Publish{Channel: channel, Message: pick(g.rng, texts)}
	case bus.TypeUpdate:
		g.update = bus.Update{ConfigEpoch: g.nearEpoch(), Node: g.id(), Slots: g.slots()}
		if g.Solo && g.oneIn(4) {
			g.update.Node, g.update.Slots = g.knownNode().ID, g.ownedSlots()
		}
		p.Body = &g.update
	case bus.TypeModule:
		module := &bus.Module{Payload: make([]byte, g.Intn(20)), Type: byte(g.Intn(256))}
		if g.Solo {
			module.Type = byte(g.boundary(8))
		}
		p.Body = module
	case bus.TypeAuthRequest:
		p.CurrentEpoch, p.ConfigEpoch = g.nearEpoch(), g.nearEpoch()
		if g.oneIn(2) {
			p.MFlags[0] |= bus.MFlagForceAck
		}
		p.Body = &bus.Empty{}
	case bus.TypeAuthAck, bus.TypeMFStart:
		p.Body = &bus.Empty{}
	default:
		p.Body = &bus.Unknown{Raw: make([]byte, 8*g.Intn(40))}
	}
}

// addressOnce allows an actor's real address only in its first MEET, because the node would dial it once for each.
func (g *generator) addressOnce(p *bus.Packet, a int) {
	if g.met[a] || g.oneIn(2) {
		p.Port, p.CPort = deadPort, deadPort
	}
	g.met[a] = true
}

// field is a mutation of one part of a packet.
type field struct {
	name string
	set  func(g *generator, p *bus.Packet)
	// afterSeal mutations are applied after lengths and counts are computed, so the packet becomes inconsistent.
	afterSeal bool
	// costly mutations lose a link, or a tick while the node redials a sender that seems to have moved. They are picked less often.
	costly bool
}

var fields = []field{
	{name: "sender", set: func(g *generator, p *bus.Packet) { p.Sender = g.id() }},
	{name: "slots", set: func(g *generator, p *bus.Packet) { p.Slots = g.slots() }},
	{name: "slots-more", set: func(g *generator, p *bus.Packet) { more := g.slots(); p.Slots = p.Slots.Union(&more) }},
	{name: "slots-less", set: func(g *generator, p *bus.Packet) { less := g.slots(); p.Slots = p.Slots.Minus(&less) }},
	{name: "currentEpoch", set: func(g *generator, p *bus.Packet) { p.CurrentEpoch = g.nearEpoch() }},
	{name: "configEpoch", set: func(g *generator, p *bus.Packet) { p.ConfigEpoch = g.nearEpoch() }},
	{name: "configEpoch-claim", set: func(g *generator, p *bus.Packet) {
		p.ConfigEpoch = g.nearEpoch()
		p.CurrentEpoch = p.ConfigEpoch
		p.Slots = g.slots()
	}},
	{name: "offset", set: func(g *generator, p *bus.Packet) { p.Offset = g.epoch() }},
	{name: "replicaof", set: func(g *generator, p *bus.Packet) {
		p.ReplicaOf = g.id()
		p.Flags = p.Flags&^bus.FlagMaster | bus.FlagReplica
	}},
	{name: "master", set: func(_ *generator, p *bus.Packet) {
		p.ReplicaOf = bus.ID{}
		p.Flags = p.Flags&^bus.FlagReplica | bus.FlagMaster
	}},
	{name: "ip", costly: true, set: func(g *generator, p *bus.Packet) { p.IP = g.ip() }},
	{name: "port", costly: true, set: func(g *generator, p *bus.Packet) { p.Port, p.CPort = g.address(bus.ID{}) }},
	{name: "pport", costly: true, set: func(g *generator, p *bus.Packet) { p.PPort = g.small16() }},
	{name: "flags", set: func(g *generator, p *bus.Packet) { p.Flags = g.nodeFlags() }},
	{name: "nofailover", set: func(_ *generator, p *bus.Packet) { p.Flags ^= bus.FlagNoFailover }},
	{name: "state", set: func(g *generator, p *bus.Packet) { p.State = pick(g.rng, []bus.State{0, 1, 2, 255}) }},
	{name: "mflags", set: func(g *generator, p *bus.Packet) { p.MFlags = g.messageFlags() }},
	{name: "reserved", set: func(g *generator, p *bus.Packet) { p.Reserved[g.Intn(len(p.Reserved))] = byte(g.Intn(256)) }},
	{name: "ver", afterSeal: true, set: func(g *generator, p *bus.Packet) { p.Ver = pick(g.rng, []uint16{0, 1, 2, 256, 65535}) }},
	{name: "type", afterSeal: true, set: func(g *generator, p *bus.Packet) { p.Type = g.packetType() }},
	{name: "count", afterSeal: true, set: func(g *generator, p *bus.Packet) { p.Count = nudge16(g, p.Count) }},
	{name: "extcount", afterSeal: true, set: func(g *generator, p *bus.Packet) {
		// Redis reads beyond a packet that announces more extensions than it has.
		if n := nudge16(g, p.Extensions); g.Solo || n < p.Extensions || !p.Type.Gossips() {
			p.Extensions = n
		}
	}},
	{name: "totlen", afterSeal: true, costly: true, set: func(g *generator, p *bus.Packet) {
		p.TotLen = pick(g.rng, []uint32{
			0, 8, 16, 2255, 2256, p.TotLen - 1, p.TotLen + 1, p.TotLen + 8, p.TotLen + 104, p.TotLen + 2256, 1 << 20,
		})
	}},
	{name: "sig", afterSeal: true, costly: true, set: func(g *generator, p *bus.Packet) { p.Sig[g.Intn(4)] ^= 1 << g.Intn(8) }},
	{name: "ext-length", afterSeal: true, set: func(g *generator, p *bus.Packet) {
		if b, ok := p.Body.(*bus.Ping); ok && len(b.Exts) > 0 {
			e := &b.Exts[g.Intn(len(b.Exts))]
			e.Length = pick(g.rng, []uint32{0, 4, 7, 8, e.Length - 8, e.Length + 8, e.Length + 1, e.Length | 1<<16, 65528, 65535})
			if g.Solo && g.oneIn(4) { // its low half stays plausible
				e.Length = e.Length&0xffff | uint32(g.boundary(16))<<16
			}
		}
	}},
	{name: "gossip-again", set: func(_ *generator, p *bus.Packet) {
		if b, ok := p.Body.(*bus.Ping); ok && len(b.Gossip) > 0 {
			b.Gossip = append(b.Gossip, b.Gossip[0])
		}
	}},
	{name: "gossip-fail", set: func(g *generator, p *bus.Packet) {
		if b, ok := p.Body.(*bus.Ping); ok && len(b.Gossip) > 0 {
			b.Gossip[g.Intn(len(b.Gossip))].Flags |= pick(g.rng, []bus.NodeFlags{bus.FlagFail, bus.FlagPFail})
		}
	}},
	{name: "body-longer", afterSeal: true, set: func(g *generator, p *bus.Packet) {
		p.TotLen += 8
		switch b := p.Body.(type) {
		case *bus.Unknown:
			b.Raw = append(b.Raw, 1, 2, 3, 4, 5, 6, 7, 8)
		case *bus.Ping:
			b.Exts = append(b.Exts, bus.Extension{Length: 8, Type: 77})
		}
	}},
	// Only solo episodes use the remaining mutations, which mostly produce packets that are unsafe for Redis.
	{name: "take-over", set: func(g *generator, p *bus.Packet) {
		p.ConfigEpoch = g.nearEpoch() + 1
		p.CurrentEpoch, p.Slots = max(p.CurrentEpoch, p.ConfigEpoch), g.ownedSlots()
		p.ReplicaOf, p.Flags = bus.ID{}, p.Flags&^bus.FlagReplica|bus.FlagMaster
	}},
	{name: "follow", set: func(g *generator, p *bus.Packet) {
		p.ReplicaOf, p.ConfigEpoch = g.knownNode().ID, g.nearEpoch()
		p.Flags = p.Flags&^bus.FlagMaster | bus.FlagReplica
	}},
	{name: "one-id", set: (*generator).oneID},
	{name: "counts", afterSeal: true, set: func(g *generator, p *bus.Packet) {
		p.Count, p.Extensions = nudge16(g, p.Count), nudge16(g, p.Extensions)
		p.MFlags[0] |= bus.MFlagExtData
	}},
}

// soloFields is the number of mutations at the end of fields that only solo episodes use.
const soloFields = 4

// oneID names one known node in several fields of a packet, where a server expects different nodes.
func (g *generator) oneID(p *bus.Packet) {
	id := g.knownNode().ID
	p.Sender = id
	if g.oneIn(2) {
		p.ReplicaOf, p.Flags = id, p.Flags&^bus.FlagMaster|bus.FlagReplica
	}
	switch b := p.Body.(type) {
	case *bus.Ping:
		if len(b.Gossip) > 0 {
			b.Gossip[0].ID = id
		}
	case *bus.Fail: // these two bodies may belong to a seed
		p.Body = &bus.Fail{About: id}
	case *bus.Update:
		g.update = *b
		g.update.Node, p.Body = id, &g.update
	}
}

func nudge16(g *generator, v uint16) uint16 {
	if g.Solo && g.oneIn(4) {
		return uint16(g.boundary(16))
	}
	return pick(g.rng, []uint16{v + 1, v - 1, 0, 1, v + 2, 255})
}

// disruptions is the number of cases in disrupt.
const disruptions = 6

// disrupt breaks the stream: bytes are missing, changed, added or repeated.
func (g *generator) disrupt(op *Op, how int) {
	frame := op.Frame
	if how <= 2 && op.Link.Which == In {
		return // these may leave a partial packet, and only the node can reopen its link
	}
	switch how {
	case 0: // truncated
		op.Frame = frame[:g.Intn(len(frame))]
	case 1: // followed by the start of another packet, which the next one continues
		op.Frame = append(slices.Clip(frame), frame[:1+g.Intn(bus.PrefixLen+30)]...)
	case 2: // followed by garbage
		op.Frame = append(slices.Clip(frame), make([]byte, 1+g.Intn(20))...)
	case 3: // padded, with a length that includes the padding
		op.Frame = append(slices.Clip(frame), make([]byte, 8*(1+g.Intn(30)))...)
		bus.View(op.Frame).SetTotLen(len(op.Frame))
	default: // one flipped bit, outside addresses
		at := g.Intn(len(frame))
		for bus.IsAddress(at) {
			at = (at + 7) % len(frame)
		}
		op.Frame[at] ^= 1 << g.Intn(8)
	}
}
