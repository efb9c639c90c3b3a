package bus

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// LightHeaderLen is the length of the header of a light packet, which only [Valkey] has: the first bytes of a full header, up to and
// including the count. The port and the count are unused, and the type has its highest bit set. The header names no sender, so a node
// closes a link on which such a packet arrives before it knows the peer.
const LightHeaderLen = offCount + 2

const lightBit Type = 0x8000

// Light reports whether the frame reaches its type, and that has the bit by which Valkey takes the header for a light one.
func (v View) Light() bool { return len(v) >= offType+2 && v.Type()&lightBit != 0 }

// BaseType is the message type without that bit.
func (v View) BaseType() Type { return v.Type() &^ lightBit }

// IsLight reports whether a frame of unknown dialect has a light header. To Redis a frame with that bit is of an unknown type, so one that
// is long enough for a full header counts as light only if Valkey accepts it.
func IsLight(frame []byte) bool {
	return View(frame).Light() && len(frame) >= LightHeaderLen && string(frame[:4]) == Signature &&
		(View(frame).TotLen() < HeaderLen || checkValkey(frame) == RuleNone)
}

// TypeOf returns the message type of a frame with either header. ok is false if the header is incomplete.
func TypeOf(frame []byte) (t Type, ok bool) {
	switch v := View(frame); {
	case IsLight(frame):
		return v.BaseType(), true
	case v.Whole():
		return v.Type(), true
	}
	return 0, false
}

// Lighten returns a copy of a frame with a light header in place of its full one, which must be complete.
func Lighten(frame []byte) []byte {
	v := View(slices.Concat(frame[:LightHeaderLen], frame[HeaderLen:]))
	v.SetTotLen(len(v))
	v.SetPort(0)
	v.SetType(v.Type() | lightBit)
	v.SetCount(0)
	return v
}

// appendLight appends the fields of h that a light header has.
func (h *Header) appendLight(b []byte) []byte {
	be := binary.BigEndian
	b = append(b, h.Sig[:]...)
	b = be.AppendUint32(b, h.TotLen)
	b = be.AppendUint16(b, h.Ver)
	b = be.AppendUint16(b, h.Port)
	b = be.AppendUint16(b, uint16(h.Type|lightBit))
	return be.AppendUint16(b, h.Count)
}

// parseLight is [Parse] for a frame whose type has the light bit.
func parseLight(b []byte) (*Packet, error) {
	if err := checkExtent(b, LightHeaderLen); err != nil {
		return nil, err
	}
	v := View(b)
	p := &Packet{
		Light: true,
		Sig:   [4]byte(b), TotLen: v.TotLen(), Ver: v.Ver(), Port: v.Port(), Type: v.BaseType(), Count: uint16(v.Count()),
	}
	p.Body = p.newBody()
	if err := p.Body.decode(&p.Header, bytes.Clone(b[LightHeaderLen:])); err != nil {
		err.Offset -= HeaderLen - LightHeaderLen
		return nil, err
	}
	return p, nil
}

// appendLightText writes a light header, which takes one line. Fields with their usual value are left out.
func (p *Packet) appendLightText(b []byte) []byte {
	b = append(typeNames.append(b, uint64(p.Type)), " header=light ver="...)
	b = strconv.AppendUint(b, uint64(p.Ver), 10)
	if p.Sig != signature {
		b = hex.AppendEncode(append(b, " sig="...), p.Sig[:])
	}
	if uint64(p.TotLen) != uint64(p.Size()) {
		b = fmt.Appendf(b, " totlen=%d", p.TotLen)
	}
	if p.Port != 0 {
		b = fmt.Appendf(b, " port=%d", p.Port)
	}
	if p.Count != 0 {
		b = fmt.Appendf(b, " count=%d", p.Count)
	}
	return append(b, '\n')
}

// setHeaderKind applies the word header=.
func (c *composer) setHeaderKind(value string) error {
	if value != "light" {
		return fmt.Errorf("%q: want light", value)
	}
	if c.pkt.Light = true; !c.pkt.Type.MayBeLight() {
		c.pkt.Body = c.pkt.newBody()
	}
	return nil
}

// trimToLight drops the fields of the template that a light header lacks. It is an error if a word has set one.
func (c *composer) trimToLight() error {
	for _, key := range slices.Sorted(maps.Keys(c.given)) {
		if !slices.Contains([]string{"sig", "totlen", "ver", "port", "count"}, key) {
			return fmt.Errorf("a light header has no field %q", key)
		}
	}
	h := &c.pkt.Header
	if !c.given["port"] {
		h.Port = 0
	}
	*h = Header{Sig: h.Sig, TotLen: h.TotLen, Ver: h.Ver, Port: h.Port, Type: h.Type, Count: h.Count}
	return nil
}
