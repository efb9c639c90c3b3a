package bus

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Omit selects the parts of packets to drop before they are compared: those that one server version sends in nearly every packet and
// another never sends. The zero Omit drops nothing.
type Omit struct {
	Flags  NodeFlags // of the header
	MFlags MFlags
	Exts   []ExtType // in ascending order, each once
	IP     bool      // the address that the sender announces
}

// omitKey is a word of the text form of an Omit.
type omitKey struct {
	key   string
	parse func(o *Omit, v string) error
}

var omitKeys = []omitKey{
	{"flags", func(o *Omit, v string) (err error) {
		o.Flags, err = ParseNodeFlags(v)
		return err
	}},
	{"mflags", func(o *Omit, v string) error {
		var h Header
		err := parseMFlags(&h, v)
		o.MFlags = h.MFlags
		return err
	}},
	{"ext", func(o *Omit, v string) error {
		for name := range strings.SplitSeq(v, ",") {
			n, err := extNames.parse(name, 16)
			if err != nil {
				return err
			}
			o.Exts = append(o.Exts, ExtType(n))
		}
		slices.Sort(o.Exts)
		o.Exts = slices.Compact(o.Exts)
		return nil
	}},
	{"field", func(o *Omit, v string) error {
		if o.IP = v == "ip"; !o.IP {
			return fmt.Errorf("%q: want ip", v)
		}
		return nil
	}},
}

// ParseOmit reads words such as "flags=extensions,0x1800 mflags=ext ext=shardid,6", each key once at most.
func ParseOmit(text string) (Omit, error) {
	var o Omit
	seen := map[string]bool{}
	for word := range strings.FieldsSeq(text) {
		key, v, _ := strings.Cut(word, "=")
		i := slices.IndexFunc(omitKeys, func(k omitKey) bool { return k.key == key })
		if i < 0 || seen[key] {
			return Omit{}, fmt.Errorf("%q: want field=, flags=, mflags= and ext=, each once at most", word)
		}
		seen[key] = true
		if err := omitKeys[i].parse(&o, v); err != nil {
			return Omit{}, fmt.Errorf("%s=: %w", key, err)
		}
	}
	return o, nil
}

// String is what ParseOmit reads; "" for the zero Omit.
func (o Omit) String() string {
	var words []string
	if o.Flags != 0 {
		words = append(words, "flags="+o.Flags.String())
	}
	if o.MFlags != (MFlags{}) {
		words = append(words, fmt.Sprintf("mflags=%x", o.MFlags[:]))
	}
	if len(o.Exts) > 0 {
		names := make([]string, len(o.Exts))
		for i, t := range o.Exts {
			names[i] = t.String()
		}
		words = append(words, "ext="+strings.Join(names, ","))
	}
	if o.IP {
		words = append(words, "field=ip")
	}
	return strings.Join(words, " ")
}

// IsZero reports whether nothing is left out.
func (o Omit) IsZero() bool {
	return o.Flags == 0 && o.MFlags == (MFlags{}) && len(o.Exts) == 0 && !o.IP
}

// Join returns the union of o and p.
func (o Omit) Join(p Omit) Omit {
	o.Flags |= p.Flags
	o.IP = o.IP || p.IP
	for i := range o.MFlags {
		o.MFlags[i] |= p.MFlags[i]
	}
	o.Exts = slices.Concat(o.Exts, p.Exts)
	slices.Sort(o.Exts)
	o.Exts = slices.Compact(o.Exts)
	return o
}

// Apply removes the selected parts from a frame, in place. If it removes extensions, it shortens the frame and updates the extension count
// and the length; the extension flag stays if any remain. An incomplete packet is left unchanged.
func (o Omit) Apply(frame []byte) []byte {
	if o.IsZero() || len(frame) < HeaderLen {
		return frame
	}
	frame = o.cutExts(frame)
	if o.IP {
		clear(frame[offIP : offIP+IPLen])
	}
	be := binary.BigEndian
	be.PutUint16(frame[offFlags:], be.Uint16(frame[offFlags:])&^uint16(o.Flags))
	ext := frame[offMFlags] & MFlagExtData
	for i, b := range o.MFlags {
		frame[offMFlags+i] &^= b
	}
	if be.Uint16(frame[offExtensions:]) > 0 {
		frame[offMFlags] |= ext
	}
	return frame
}

// cutExts cuts the extensions out.
func (o Omit) cutExts(frame []byte) []byte {
	be := binary.BigEndian
	if len(o.Exts) == 0 || !Type(be.Uint16(frame[offType:])).Gossips() {
		return frame
	}
	at := HeaderLen + int(be.Uint16(frame[offCount:]))*GossipLen
	for left := be.Uint16(frame[offExtensions:]); left > 0 && at+ExtHeaderLen <= len(frame); left-- {
		n := int(be.Uint32(frame[at:]))
		if n < ExtHeaderLen || at+n > len(frame) {
			break
		}
		if !slices.Contains(o.Exts, ExtType(be.Uint16(frame[at+4:]))) {
			at += n
			continue
		}
		frame = append(frame[:at], frame[at+n:]...)
		be.PutUint16(frame[offExtensions:], be.Uint16(frame[offExtensions:])-1)
		be.PutUint32(frame[offTotLen:], be.Uint32(frame[offTotLen:])-uint32(n))
	}
	return frame
}
