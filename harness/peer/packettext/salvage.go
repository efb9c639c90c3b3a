package packettext

import (
	"encoding/binary"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// salvage returns the packet that is closest to a frame which does not parse. The packet has the frame's header, whose lengths and counts may be
// wrong, and as much of the body as the frame has. tmpl completes a header that is cut short. salvage returns nil if the codec fails.
func salvage(d bus.Dialect, tmpl bus.Header, frame []byte) *bus.Packet {
	padding := (&bus.Packet{Header: tmpl}).Seal().Header.Append(nil)
	v := bus.View(slices.Concat(frame, padding[min(len(frame), bus.HeaderLen):]))
	mended, rest := mend(v)
	mended.SetTotLen(len(mended))
	mended.SetExtensions(0)
	p, err := guard.Parse(d, mended)
	if err != nil {
		return nil
	}
	p.TotLen, p.Count, p.Extensions = v.TotLen(), uint16(v.Count()), uint16(v.Extensions())
	if ping, ok := p.Body.(*bus.Ping); ok && p.Extensions > 0 {
		ping.Exts = extensionsIn(rest)
	}
	return p
}

// lengthFields has, for each type whose body ends in text, the offset in the body of the field with that text's length.
var lengthFields = map[bus.Type]int{bus.TypePublish: 4, bus.TypePublishShard: 4, bus.TypeModule: 8}

// mend returns a copy of a frame that is changed so that it parses: the body has the size and the lengths that the type asks for. For a type with
// gossip, rest has the bytes after the gossip entries.
func mend(v bus.View) (mended bus.View, rest []byte) {
	if v.Type().Gossips() {
		end := bus.HeaderLen + v.Entries()*bus.GossipLen
		mended = slices.Clone(v[:end])
		mended.SetCount(v.Entries())
		return mended, v[end:]
	}
	least := (&bus.Packet{Type: v.Type()}).Seal().Size()
	at, endsInText := lengthFields[v.Type()]
	size := least
	if endsInText || !v.Type().Known() {
		size = max(least, len(v))
	}
	mended = make(bus.View, size)
	if copy(mended, v); !endsInText {
		return mended, nil
	}
	body, text := mended[bus.HeaderLen:], uint32(size-least)
	if v.Type() != bus.TypeModule { // in PUBLISH and PUBLISHSHARD, the channel comes before the message
		channel := min(text, binary.BigEndian.Uint32(body))
		binary.BigEndian.PutUint32(body, channel)
		text -= channel
	}
	binary.BigEndian.PutUint32(body[at:], text)
	return mended, nil
}

// extensionsIn cuts bytes into extensions. An extension with an impossible length gets all remaining bytes.
func extensionsIn(b []byte) (exts []bus.Extension) {
	be := binary.BigEndian
	for len(b) >= bus.ExtHeaderLen {
		n := int(be.Uint32(b))
		if n < bus.ExtHeaderLen || n > len(b) || n%bus.ExtAlign != 0 {
			n = len(b)
		}
		exts = append(exts, bus.Extension{Length: be.Uint32(b), Type: bus.ExtType(be.Uint16(b[4:])), Unused: be.Uint16(b[6:]), Payload: b[bus.ExtHeaderLen:n]})
		b = b[n:]
	}
	return exts
}
