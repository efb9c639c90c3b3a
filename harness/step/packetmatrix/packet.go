package packetmatrix

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/suggest"
)

// Packet describes what a step sends, and which state of the receiver the step reads afterward.
type Packet struct {
	typ uint64
	// words are the step's key=value pairs that change the packet. They are applied in order.
	words [][2]string
	// cut is the offset at which the packet is split into two writes, or zero.
	cut int
	// times is how often the packet is sent. If lead is not zero, a packet of that length and of an unknown type is sent first.
	times, lead int
	// Show is the further part of the receiver's state, such as nodes.conf, that the step reads besides CLUSTER NODES and CLUSTER INFO. It may be
	// empty.
	Show View
}

// maxSize bounds every length in a step, so that a typo cannot take all memory.
const maxSize = 16 << 20

// Parse reads the words of a step, from the packet's type on.
func Parse(words []string) (*Packet, error) {
	if len(words) == 0 {
		return nil, errors.New("a packet type is missing")
	}
	p := &Packet{times: 1}
	if at := slices.Index(Types, words[0]); at >= 0 {
		p.typ = uint64(at)
	} else if n, err := strconv.ParseUint(words[0], 10, 16); err == nil {
		p.typ = n
	} else {
		return nil, fmt.Errorf("unknown packet type %q; want a number or one of: %s", words[0], strings.Join(Types, " "))
	}
	for _, word := range words[1:] {
		if err := p.add(word); err != nil {
			return nil, fmt.Errorf("word %q: %w", word, err)
		}
	}
	frame, err := p.build(Scene{})
	switch {
	case err != nil:
		return nil, err
	case p.cut >= len(frame) && p.cut > 0:
		return nil, fmt.Errorf("cut=%d: the packet has only %d bytes", p.cut, len(frame))
	case p.times*len(frame) > maxSize:
		return nil, fmt.Errorf("times=%d: a step sends at most %d bytes", p.times, maxSize)
	}
	return p, nil
}

func (p *Packet) add(word string) (err error) {
	key, value, ok := strings.Cut(word, "=")
	switch {
	case !ok:
		err = errors.New("want key=value")
	case key == "cut":
		p.cut, err = parseSize(value, 1)
	case key == "times":
		p.times, err = parseSize(value, 1)
	case key == "lead":
		p.lead, err = parseSize(value, HeaderLen)
	case key == "show":
		if p.Show = View(value); !slices.Contains(views, p.Show) {
			err = fmt.Errorf("want one of %q", views)
		}
	default:
		p.words = append(p.words, [2]string{key, value})
	}
	return err
}

func parseSize(value string, least int) (int, error) {
	n, err := strconv.Atoi(value)
	if err != nil || n < least || n > maxSize {
		return 0, fmt.Errorf("want a number from %d to %d", least, maxSize)
	}
	return n, nil
}

// Frame returns the bytes of the packet.
func (p *Packet) Frame(s Scene) []byte {
	frame, err := p.build(s)
	if err != nil {
		panic("packetmatrix: a packet that parses cannot be built: " + err.Error())
	}
	return frame
}

// hasType reports whether the length that a packet announces is long enough to include the header's type field.
func (p *Packet) hasType(s Scene) bool {
	frame, typ := p.Frame(s), fields["type"]
	return len(frame) < prefixLen || int(readNumber(frame, "totlen")) >= typ.offset+typ.size
}

// unknownType is a type that no dialect of the bus has.
const unknownType = 77

// Writes returns all that a step sends on its link, as one or two writes. The last write ends with a [fence], a packet that shows whether the node
// has kept the link open.
func (p *Packet) Writes(s Scene) [][]byte {
	var lead []byte
	if p.lead > 0 {
		lead = append(header(unknownType, s.value(stranger), 0, deadPort, deadBusPort), make([]byte, p.lead-HeaderLen)...)
		putNumber(lead, "totlen", uint64(p.lead))
	}
	fence := header(p.fence().typ, s.value(stranger), 0, deadPort, deadBusPort)
	putNumber(fence, "ver", 65535)
	stream := slices.Concat(lead, bytes.Repeat(p.Frame(s), p.times), fence)
	if p.cut == 0 {
		return [][]byte{stream}
	}
	return [][]byte{stream[:len(lead)+p.cut], stream[len(lead)+p.cut:]}
}

// A fence is a packet with a protocol version that does not exist, which a node counts and drops. It follows a step's packet, so a rise in its count
// shows that the node has kept the link open.
type fence struct {
	typ uint64
	// counter is the name under which CLUSTER INFO counts packets of this type, such as "mfstart".
	counter string
}

// fence returns the [fence] to send after p. It has another type than p, so that CLUSTER INFO counts the two separately.
func (p *Packet) fence() fence {
	if p.typ == typeMFStart {
		return fence{typeAuthAck, "auth-ack"}
	}
	return fence{typeMFStart, "mfstart"}
}

// builder applies the words of a step to a packet.
type builder struct {
	scene  Scene
	packet []byte
	// latest has the offsets of the latest gossip entry and the latest extension, under the keys "gossip" and "ext".
	latest map[string]int
	// announced is set once the word totlen has given the packet's length. Otherwise the header gets the true length.
	announced bool
	// sent is how many bytes are sent, or zero for all.
	sent int
}

func (p *Packet) build(s Scene) ([]byte, error) {
	b := builder{scene: s, packet: header(p.typ, s.value(sender), senderEpoch, deadPort, deadBusPort), latest: map[string]int{}}
	for _, w := range p.words {
		if err := b.apply(w[0], w[1]); err != nil {
			return nil, fmt.Errorf("word %q: %w", w[0]+"="+w[1], err)
		}
	}
	if !b.announced {
		putNumber(b.packet, "totlen", uint64(len(b.packet)))
	}
	if b.sent > len(b.packet) {
		return nil, fmt.Errorf("truncate=%d: the packet has only %d bytes", b.sent, len(b.packet))
	}
	if b.sent > 0 {
		return b.packet[:b.sent], nil
	}
	return b.packet, nil
}

// appendedNumbers maps each word that appends a number to a packet, such as u32, to the number's size in bytes.
var appendedNumbers = map[string]int{"u8": 1, "u32": 4, "u64": 8}

// otherWords are the words of an "inject" step that do something other than set a field.
var otherWords = []string{"gossip", "ext", "bytes", "u8", "u32", "u64", "bitmap", "size", "truncate", "cut", "times", "lead", "show"}

func (b *builder) apply(key, value string) (err error) {
	var more []byte
	switch key {
	case "gossip":
		b.latest[key] = len(b.packet)
		b.packet = withGossip(b.packet, b.scene.expand(value))
	case "ext":
		return b.extension(value)
	case "bytes":
		more, err = b.encode(text, maxSize, value)
	case "u8", "u32", "u64":
		more, err = b.encode(number, appendedNumbers[key], value)
	case "bitmap":
		more, err = b.encode(slotList, BitmapLen, value)
	case "size":
		return b.resize(value)
	case "truncate":
		b.sent, err = parseSize(value, 1)
	default:
		return b.set(key, value)
	}
	b.packet = append(b.packet, more...)
	return err
}

// extension appends an extension that is written as TYPE:PAYLOAD, pads it and counts it.
func (b *builder) extension(value string) error {
	name, content, _ := strings.Cut(value, ":")
	typ, err := strconv.ParseUint(name, 10, 16)
	if err != nil {
		return errors.New("want ext=TYPE:PAYLOAD, with a number as the type")
	}
	payload, err := b.encode(text, maxSize, content)
	if err != nil || typ == extSecret && b.scene.NoSecret {
		delete(b.latest, "ext")
		return err
	}
	padding := -len(payload) & (extAlign - 1)
	ext := slices.Concat(make([]byte, ExtHeaderLen), payload, make([]byte, padding))
	putNumber(ext, "ext.length", uint64(len(ext)))
	putNumber(ext, "ext.type", typ)
	putNumber(b.packet, "extcount", readNumber(b.packet, "extcount")+1)
	b.latest["ext"] = len(b.packet)
	b.packet = append(b.packet, ext...)
	return nil
}

// resize cuts the packet's body, or pads it with zeros.
func (b *builder) resize(value string) error {
	size, err := parseSize(value, HeaderLen)
	if err != nil {
		return err
	}
	b.packet = append(b.packet, make([]byte, max(0, size-len(b.packet)))...)[:size]
	clear(b.latest) // the latest gossip entry or extension may have been cut off
	return nil
}

// set overwrites a field.
func (b *builder) set(key, value string) error {
	f, known := fields[key]
	if !known {
		words := append(slices.Sorted(maps.Keys(fields)), otherWords...)
		if hint := suggest.DidYouMean(key, words); hint != "" {
			return fmt.Errorf("unknown key (%s)", hint)
		}
		return fmt.Errorf("unknown key; want one of: %s", strings.Join(words, " "))
	}
	if part, _, ofPart := strings.Cut(key, "."); ofPart {
		start, exists := b.latest[part]
		if !exists && part == "ext" && b.scene.NoSecret {
			return nil // the secret's extension was left out for this dialect
		} else if !exists {
			return fmt.Errorf("no %s= comes before it", part)
		}
		f.offset += start
	}
	content, err := b.encode(f.form, f.size, value)
	if f.size == IPLen {
		clear(b.packet[f.offset:][:f.size]) // only addresses are cleared: an id keeps its tail, which is unique to the step
	}
	copy(b.packet[f.offset:], content)
	b.announced = b.announced || key == "totlen"
	return err
}

// repeated matches "{x*300}", which stands for 300 times x.
var repeated = lazyre.New(`(?s)\{(.)\*(\d{1,7})\}`)

// encode returns the bytes of a value. A number and a list of slots have size bytes, and a text at most that many.
func (b *builder) encode(f form, size int, value string) ([]byte, error) {
	switch f {
	case number:
		n, err := strconv.ParseUint(value, 0, 8*size)
		if err != nil {
			return nil, fmt.Errorf("want a number of at most %d bits", 8*size)
		}
		return bigEndian(n, size), nil
	case slotList:
		return bitmap(value)
	}
	value = b.scene.expand(value)
	for _, m := range repeated.FindAllStringSubmatch(value, -1) {
		n, _ := strconv.Atoi(m[2]) // the pattern allows at most 7 digits
		if value = strings.Replace(value, m[0], strings.Repeat(m[1], n), 1); len(value) > maxSize {
			break
		}
	}
	if len(value) > size {
		return nil, fmt.Errorf("want at most %d bytes", size)
	}
	return []byte(value), nil
}

// bitmap returns the bits of a list of slots and ranges, such as "0,7-9".
func bitmap(list string) ([]byte, error) {
	bits := make([]byte, BitmapLen)
	for part := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, firstErr := strconv.ParseUint(from, 10, 14)
		last, lastErr := strconv.ParseUint(to, 10, 14)
		if firstErr != nil || lastErr != nil || last < first {
			return nil, fmt.Errorf("%q is no slot and no range of slots", part)
		}
		for slot := first; slot <= last; slot++ {
			bits[slot/8] |= 1 << (slot % 8)
		}
	}
	return bits, nil
}
