package busgen

import (
	"encoding/binary"
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Offsets of length fields in the body of a packet.
const (
	publishLengthsEnd = 8  // two lengths of 32 bits
	moduleLengthAt    = 8  // after the module's id
	moduleLengthEnd   = 12 // the type follows
)

// overrun returns a packet whose total length is right but whose inner lengths point past its end. Single-field mutations hardly ever
// produce one: the lengths must add up modulo 2^32, or the body must end inside a length field.
func (g *generator) overrun(l Link) Op {
	be := binary.BigEndian
	op := g.valid(l, bus.TypeAuthAck) // a header alone
	t := bus.TypeModule
	var body []byte
	switch g.Intn(6) {
	case 0:
		t, body = pick(g.rng, []bus.Type{bus.TypePublish, bus.TypePublishShard}), make([]byte, g.Intn(publishLengthsEnd))
	case 1:
		t, body = pick(g.rng, []bus.Type{bus.TypePublish, bus.TypePublishShard}), make([]byte, publishLengthsEnd+g.Intn(16))
		long, first := pick(g.rng, []uint32{1<<32 - 1, 1<<32 - 8, 1 << 31, 1<<31 + 1}), 4*g.Intn(2)
		be.PutUint32(body[first:], long)
		be.PutUint32(body[4-first:], uint32(len(body)-publishLengthsEnd)-long)
	case 2:
		body = make([]byte, g.Intn(moduleLengthEnd))
	case 3:
		body = make([]byte, moduleLengthEnd)
		be.PutUint32(body[moduleLengthAt:], 1<<32-1)
	case 4:
		op.Frame = op.Frame[:bus.PrefixLen]
		bus.View(op.Frame).SetTotLen(bus.PrefixLen)
		return op
	default:
		t, body = pick(g.rng, []bus.Type{bus.TypeFail, bus.TypeUpdate}), make([]byte, g.Intn(bus.IDLen))
	}
	op.Frame = append(slices.Clip(op.Frame), body...)
	bus.View(op.Frame).SetType(t)
	bus.View(op.Frame).SetTotLen(len(op.Frame))
	op.plan.typ = t
	return op
}

// A changed byte matters most before the slots, and from the extension count on.
const (
	slotsAt    = 80
	trailerLen = 42
)

// corrupt changes bytes of a packet without regard to its fields, and sometimes its size. The announced length stays right, so that the
// link stays usable.
func (g *generator) corrupt(op *Op) {
	b := op.Frame
	if len(b) < bus.HeaderLen {
		return
	}
	for range 1 + g.Intn(4) {
		at := bus.PrefixLen + g.Intn(len(b)-bus.PrefixLen)
		switch where := g.Intn(4); {
		case where == 0:
			at = bus.PrefixLen + g.Intn(slotsAt-bus.PrefixLen)
		case where == 1:
			at = bus.HeaderLen - trailerLen + g.Intn(trailerLen)
		case where == 2 && len(b) > bus.HeaderLen:
			at = bus.HeaderLen + g.Intn(min(len(b)-bus.HeaderLen, 2*bus.GossipLen))
		}
		if at < bus.HeaderLen && bus.IsAddress(at) { // in the body, DialsNobody decides
			continue
		}
		if b[at] = byte(g.Intn(256)); g.oneIn(2) {
			b[at] = pick(g.rng, []byte{0, 1, 0x7f, 0x80, 0xff, ' ', '\n'})
		}
	}
	if g.oneIn(32) {
		op.Frame = b[:bus.HeaderLen+g.Intn(len(b)-bus.HeaderLen+1)]
		bus.View(op.Frame).SetTotLen(len(op.Frame))
	}
}
