package traffic

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// fieldEnd has the offset at which each field ends in the header of a bus packet, by the field's name in the text form, as in fixtures/bus/offsets.txt. A
// field that is not listed counts as captured only if the complete header is.
var fieldEnd = map[string]int{
	"ver": 10, "port": 12, "type": 14, "currentEpoch": 24, "configEpoch": 32, "offset": 40, "sender": 80, "slots": 2128,
	"replicaof": 2168, "ip": 2214,
}

// Has reports whether the event is a bus packet, and enough of it was captured to have this header field.
func (e *Event) Has(field string) bool {
	end, listed := fieldEnd[field]
	if e.Packet != nil && e.Packet.Light {
		return field == "ver" || field == "type"
	}
	return e.Packet != nil && (len(e.Bytes) >= bus.HeaderLen || listed && len(e.Bytes) >= end)
}

// Dialect returns the dialect of the bus protocol that a packet is in, such as Redis's or Valkey's.
func (e *Event) Dialect() bus.Dialect { return bus.Detect(e.Bytes) }

// IsCut reports whether the event is a packet that is shorter than it announces.
func (e *Event) IsCut() bool { return e.Packet != nil && len(e.Bytes) < int(e.Packet.TotLen) }

// parsePacket parses a packet in its dialect. If the packet was cut short, the result has only the header and the complete gossip entries. It is nil if
// the bytes cannot be parsed.
func parsePacket(b []byte) *bus.Packet {
	if p, err := guard.Parse(bus.Detect(b), b); err == nil {
		return p
	}
	announced, err := guard.FrameLen(bus.FrameLen, b)
	if err != nil || announced <= len(b) || len(b) < fieldEnd["type"] {
		return nil
	}
	const lengthAt, typeAt, countAt, extensionsAt = 4, 12, 14, 2214
	be := binary.BigEndian
	frame := append(bytes.Clone(b), make([]byte, max(0, bus.HeaderLen-len(b)))...)
	typ, entries := bus.Type(be.Uint16(frame[typeAt:])), 0
	if typ.Gossips() {
		entries = min(int(be.Uint16(frame[countAt:])), (len(frame)-bus.HeaderLen)/bus.GossipLen)
	}
	frame = frame[:bus.HeaderLen+entries*bus.GossipLen]
	be.PutUint32(frame[lengthAt:], uint32(len(frame)))
	be.PutUint16(frame[typeAt:], uint16(bus.TypePing))
	be.PutUint16(frame[countAt:], uint16(entries))
	be.PutUint16(frame[extensionsAt:], 0)
	p, err := guard.Parse(bus.Redis, frame)
	if err != nil {
		return nil
	}
	p.Type, p.TotLen = typ, uint32(announced)
	return p
}

// cutText is the text form of a cut packet, without the fields that the capture lacks.
func (e *Event) cutText() string {
	p := *e.Packet
	p.TotLen = uint32(p.Size())
	text := e.Dialect().AppendText(nil, &p)
	var out strings.Builder
	for line := range strings.Lines(string(text)) {
		if len(e.Bytes) >= bus.HeaderLen {
			out.WriteString(line)
			continue
		}
		words := slices.DeleteFunc(strings.Fields(line), func(w string) bool {
			key, _, isField := strings.Cut(w, "=")
			return isField && !e.Has(key) || !isField && out.Len() > 0
		})
		if len(words) > 0 {
			out.WriteString(line[:len(line)-len(strings.TrimLeft(line, " "))] + strings.Join(words, " ") + "\n")
		}
	}
	return out.String()
}
