package bus

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// Packet is one packet: a header and the body that the header's type asks for. A packet made
// by [Parse] owns nothing of the caller's bytes; one made by a [Decoder] aliases them.
type Packet struct {
	Header
	Body Body
	// Light is set if the packet has a light header; see [LightHeaderLen]. Type is without the bit that says so on the wire.
	Light bool
}

// Body is what follows the header: [*Ping] for PING, PONG and MEET, [*Fail], [*Publish] for
// PUBLISH and PUBLISHSHARD, [*Empty] for the two AUTH types and MFSTART, [*Update], [*Module],
// and [*Unknown] for types that 8.6 does not have. There is no other.
type Body interface {
	// size is the length of the body on the wire.
	size() int
	// append appends exactly the fields to b.
	append(b []byte) []byte
	// decode reads the whole body, which begins at HeaderLen of a frame; the result may alias b.
	// It replaces every field, so a body can be reused. After an error the body has no meaning.
	decode(h *Header, b []byte) *FormatError
}

// FormatError describes why bytes are not a packet.
type FormatError struct {
	Field  string // as in fixtures/bus/offsets.txt, e.g. "totlen" or "gossip[2]"
	Offset int    // of the field, in bytes from the start of the packet
	Reason string
}

// Error begins with the field and its offset.
func (e *FormatError) Error() string {
	return fmt.Sprintf("%s at offset %d: %s", e.Field, e.Offset, e.Reason)
}

// Parse reads one complete packet. It checks only the layout: every field must be present and nothing may follow, but any value is
// accepted, even one that [Check] rejects. Append of the result gives b back. The packet shares no memory with b. The error is a
// [*FormatError].
func Parse(b []byte) (*Packet, error) { return Redis.Parse(b) }

// Parse is [Parse] in the dialect.
func (d Dialect) Parse(b []byte) (*Packet, error) {
	if d == Valkey && View(b).Light() {
		return parseLight(b)
	}
	if err := checkExtent(b, HeaderLen); err != nil {
		return nil, err
	}
	p := new(Packet)
	p.Header.read(b)
	p.Body = newBody(p.Type)
	var err *FormatError
	if ping, ok := p.Body.(*Ping); ok {
		err = ping.decodeIn(d, &p.Header, bytes.Clone(b[HeaderLen:]))
	} else {
		err = p.Body.decode(&p.Header, bytes.Clone(b[HeaderLen:]))
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// checkExtent requires a complete header and the length that it announces.
func checkExtent(b []byte, headerLen int) *FormatError {
	if len(b) < headerLen {
		return short("header", 0, len(b), headerLen)
	}
	if n := binary.BigEndian.Uint32(b[offTotLen:]); uint64(n) != uint64(len(b)) {
		return &FormatError{
			Field: "totlen", Offset: offTotLen,
			Reason: fmt.Sprintf("says %d bytes, there are %d", n, len(b)),
		}
	}
	return nil
}

// Append appends exactly the fields of p to b, legal or not: counts and lengths in the header
// are written as they are, whatever the body holds. A nil body is an empty one.
func (p *Packet) Append(b []byte) []byte {
	if p.Light {
		b = p.appendLight(b)
	} else {
		b = p.Header.Append(b)
	}
	if p.Body != nil {
		b = p.Body.append(b)
	}
	return b
}

// Size is the number of bytes that Append writes.
func (p *Packet) Size() int {
	n := HeaderLen
	if p.Light {
		n = LightHeaderLen
	}
	if p.Body == nil {
		return n
	}
	return n + p.Body.size()
}

// Seal fills in what a legal packet needs and returns p: signature, version and total length,
// count and number of extensions, the EXT_DATA message flag where there are extensions, and the
// length and padding of each extension. A nil body becomes the empty one of the header's type.
func (p *Packet) Seal() *Packet {
	if p.Body == nil {
		p.Body = p.newBody()
	}
	copy(p.Sig[:], Signature)
	p.Ver = Version
	switch body := p.Body.(type) {
	case *Ping:
		body.seal(&p.Header)
	case *Unknown: // the meaning of its counts is unknown, so they stay
	default:
		p.Count, p.Extensions = 0, 0
	}
	p.TotLen = uint32(p.Size())
	return p
}

// newBody is an empty body for p. What follows a light header of a type that may not have one has no layout.
func (p *Packet) newBody() Body {
	if p.Light && !p.Type.MayBeLight() {
		return &Unknown{}
	}
	return newBody(p.Type)
}

// newBody is an empty body for packets of type t.
func newBody(t Type) Body {
	switch t.form() {
	case bodyPing:
		return &Ping{}
	case bodyFail:
		return &Fail{}
	case bodyPublish:
		return &Publish{}
	case bodyEmpty:
		return &Empty{}
	case bodyUpdate:
		return &Update{}
	case bodyModule:
		return &Module{}
	default:
		return &Unknown{}
	}
}

// trailing is the error for n bytes too many after a body that ends at offset off.
func trailing(off, n int) *FormatError {
	return &FormatError{Field: "body", Offset: off, Reason: fmt.Sprintf("%d bytes too many", n)}
}

// short returns the error for a field of want bytes at offset off, of which only have are present.
func short(field string, off, have, want int) *FormatError {
	return &FormatError{Field: field, Offset: off, Reason: fmt.Sprintf("%d bytes of %d", have, want)}
}
