package leakcheck

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"

	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// nodes is the size of the simulated cluster. The first node receives the mutated packets.
const nodes = 4

// source mutates the packets that a simulated cluster sent.
type source struct {
	rand   *rand.Rand
	frames [][]byte
	pongs  [nodes][]byte // a valid PONG of each node
	file   *nodesconf.File
	buf    []byte
}

// newSource runs a cluster through a manual failover, an election, an epoch collision and a slot migration, to capture every packet type
// that nodes send without clients.
func newSource(seed uint64) (*source, error) {
	src := &source{rand: rand.New(rand.NewPCG(seed, 0x67617262))}
	count := 0
	tap := func(from sim.Host, frame []byte) {
		t := bus.View(frame).Type()
		if t == bus.TypePong {
			src.pongs[from] = append(src.pongs[from][:0], frame...)
		}
		if count++; t > bus.TypeMeet || count%16 == 0 {
			src.frames = append(src.frames, bytes.Clone(frame))
		}
	}
	s, err := sim.New(sim.Setup{Seed: 1, Nodes: nodes, Masters: nodes - 1, Timeout: 1000, Barrier: 1}, sim.Options{Tap: tap})
	if err != nil {
		return nil, fmt.Errorf("garbage: %w", err)
	}
	for _, ev := range []sim.Event{
		{After: 4000, Op: &sim.Switch{Slot: 1}},
		{After: 5000, Op: &sim.Move{Lo: 9000, Hi: 9005, To: 0}},
		{After: 1000, Op: &sim.Behead{Slot: 1}},
		{After: 12_000, Op: &sim.StartAll{}},
		{After: 100, Op: &sim.Converge{Within: 60_000}},
	} {
		if err := s.Advance(ev.After); err != nil {
			return nil, fmt.Errorf("garbage: %w", err)
		}
		if err := s.Apply(ev.Op); err != nil {
			return nil, fmt.Errorf("garbage: %w", err)
		}
	}
	if src.file, err = nodesconf.Parse(s.File(0)); err != nil {
		return nil, fmt.Errorf("garbage: %w", err)
	}
	src.addMessages()
	return src, nil
}

// hostOf returns the index of a simulated node: the last byte of its address, minus 1.
func hostOf(line *nodesconf.Node) int { return int(netip.MustParseAddr(line.IP).As4()[3]) - 1 }

// addMessages adds the packet types that nodes send only on behalf of operators, clients and modules.
func (src *source) addMessages() {
	meet := bytes.Clone(src.pongs[1])
	bus.View(meet).SetType(bus.TypeMeet)
	src.frames = append(src.frames, meet)
	for _, t := range []bus.Type{bus.TypePublish, bus.TypePublishShard, bus.TypeModule} {
		var body bus.Body = &bus.Publish{Channel: []byte("channel"), Message: []byte("message")}
		if t == bus.TypeModule {
			body = &bus.Module{Payload: []byte("payload")}
		}
		pkt, err := bus.Parse(src.pongs[1])
		if err != nil {
			panic(err) // our own node produced this packet
		}
		pkt.Type, pkt.Body, pkt.MFlags = t, body, bus.MFlags{}
		src.frames = append(src.frames, pkt.Seal().Append(nil))
	}
}

// These are offsets in a packet.
const (
	prefix  = 8  // the signature and length, which decide whether the link stays open
	atSlots = 80 // the slot bitmap; the fields before it matter most
)

// next returns a mutated packet, valid until the next call. fixed, if not nil, selects the bytes that must not change. bad is set if the
// node must close the connection.
func (src *source) next(fixed func(i int) bool) (frame []byte, bad bool) {
	src.buf = append(src.buf[:0], src.frames[src.rand.IntN(len(src.frames))]...)
	b := src.buf
	for range 1 + src.rand.IntN(4) {
		i := prefix + src.rand.IntN(len(b)-prefix)
		switch src.rand.IntN(3) {
		case 0:
			i = prefix + src.rand.IntN(atSlots-prefix)
		case 1:
			i = bus.HeaderLen - 42 + src.rand.IntN(42) // from the extension count to the end of the header
		}
		if fixed == nil || !fixed(i) {
			b[i] = byte(src.rand.Uint32())
		}
	}
	switch src.rand.IntN(256) {
	case 0: // a signature or a length that ends the connection
		if b[src.rand.IntN(prefix)] ^= 1 << src.rand.IntN(8); len(b) != int(bus.View(b).TotLen()) {
			bus.View(b).SetTotLen(bus.PrefixLen - 1) // too short, so that the node does not wait for more bytes
		}
	case 1, 2, 3: // a shorter packet
		b = b[:bus.PrefixLen+src.rand.IntN(len(b)-bus.PrefixLen)]
		bus.View(b).SetTotLen(len(b))
	}
	_, err := bus.FrameLen(b)
	return b, err != nil
}
