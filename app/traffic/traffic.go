// Package traffic interprets a capture: which node sent and received each bus packet, and the commands and replies of clients. It prints
// them, or a timeline of what changed. Capture formats and TCP are left to harness/peer/capture.
package traffic

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/netip"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/harness/peer/capture/hexdump"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Event is a bus packet, a command or a reply. For any other bytes, Packet, Command and Reply are all nil.
type Event struct {
	capture.Message

	// Packet is nil unless Bus is set and the bytes show at least the type. It has zeros for what the capture lacks; see [Event.Has].
	Packet *bus.Packet
	// Sender and Receiver are the nodes at the two ends. They are zero for a client, or if the capture does not show them.
	Sender, Receiver bus.ID

	Command []string
	Reply   *resp.Value
	// Request is the command that a reply answers. It is nil if the capture lacks that command, or if the pairing is uncertain.
	Request *Event
}

// Traffic is the content of a capture. It holds only what one pass over the file has shown about its nodes; [Traffic.Events] reads the
// file again.
type Traffic struct {
	// Nodes are those that sent a packet or were gossiped about, in order of appearance.
	Nodes []*Node

	scan      func(yield func(capture.Message) bool) error
	byID      map[bus.ID]*Node
	senders   map[flow]bus.ID
	listeners map[netip.AddrPort]bus.ID
	received  map[netip.AddrPort]int // how many segments to an address start with a command
	hasFrames bool
	hasPacket bool
	others    []string // the first few flows, for an error message
	encrypted bool
}

// Node is a member of the captured cluster. Its addresses are invalid if the capture does not show them.
type Node struct {
	ID        bus.ID
	Addr, Bus netip.AddrPort
}

// Read makes a first pass over a capture, raw packets or a hex dump of either, to find the nodes. If it returns an error, the result still has the traffic
// before the error. The input must stay open while the result is used.
func Read(in *io.SectionReader) (*Traffic, error) {
	t := &Traffic{
		byID: map[bus.ID]*Node{}, senders: map[flow]bus.ID{}, listeners: map[netip.AddrPort]bus.ID{}, received: map[netip.AddrPort]int{},
	}
	open := func() io.Reader { return io.NewSectionReader(in, 0, in.Size()) }
	if IsCapture(in) {
		t.scan = func(yield func(capture.Message) bool) error { return capture.Scan(open(), yield) }
	} else {
		data, err := ReadAll(in)
		var messages []capture.Message
		if err == nil {
			messages, err = messagesOf(data)
		}
		t.scan = func(yield func(capture.Message) bool) error {
			slices.Values(messages)(yield)
			return err
		}
	}
	return t, t.scan(t.survey)
}

// ReadAll returns the bytes of an input.
func ReadAll(in *io.SectionReader) ([]byte, error) {
	data := make([]byte, in.Size())
	_, err := io.ReadFull(io.NewSectionReader(in, 0, in.Size()), data)
	return data, err
}

// IsCapture reports whether an input is a capture file.
func IsCapture(in io.ReaderAt) bool {
	magic := make([]byte, 4)
	n, _ := in.ReadAt(magic, 0) // a shorter input is no capture
	return capture.Is(magic[:n])
}

// HasPackets reports whether any bus packet shows at least its type.
func (t *Traffic) HasPackets() bool { return t.hasPacket }

// HasCommands reports whether any client sent a command.
func (t *Traffic) HasCommands() bool { return len(t.received) > 0 }

// Events returns the events in order of time. It ends where [Read] reported an error.
func (t *Traffic) Events() iter.Seq[*Event] {
	return func(yield func(*Event) bool) {
		clients := newClients(t.received)
		_ = t.scan(func(m capture.Message) bool { // Read has returned the error
			for _, e := range clients.decode(m) {
				t.identify(e)
				if !yield(e) {
					return false
				}
			}
			return true
		})
	}
}

func newEvent(m capture.Message) *Event {
	e := &Event{Message: m}
	if e.Bus && !errors.Is(e.Err, capture.ErrLeftOut) {
		e.Packet = parsePacket(e.Bytes)
	}
	return e
}

// IsBinary reports whether data is raw bus packets, and not text.
func IsBinary(data []byte) bool {
	signature := []byte(bus.Signature)
	return bytes.HasPrefix(data, signature) || bytes.Contains(data, signature) && bytes.IndexByte(data, 0) >= 0
}

func messagesOf(data []byte) ([]capture.Message, error) {
	switch {
	case len(data) == 0:
		return nil, errors.New("the input is empty")
	case IsBinary(data):
		return capture.Cut(data), nil
	}
	text, _, err := textfile.Decode(data)
	if err != nil {
		return nil, err
	}
	parts, err := hexdump.Parse(string(text), []byte(bus.Signature))
	if e, ok := errors.AsType[*hexdump.Error](err); ok && e.NotHex {
		return nil, fmt.Errorf("%w; want a capture (pcapng or pcap), packets as they were sent, or hex of either", err)
	}
	if err != nil {
		return nil, err
	}
	if messages, ok := capture.Frames(parts); ok {
		return messages, nil
	}
	var out []capture.Message
	for _, p := range parts {
		out = append(out, capture.Cut(p)...)
	}
	return out, nil
}

// flow is one direction of a connection.
type flow struct {
	side     string
	from, to netip.AddrPort
}

func flowOf(m *capture.Message) flow { return flow{m.Side, m.From, m.To} }

func (f flow) reverse() flow { return flow{f.side, f.to, f.from} }

// survey takes note of the nodes and servers that a message shows.
func (t *Traffic) survey(m capture.Message) bool {
	if !m.Bus {
		t.surveyClient(&m)
		return true
	}
	e := newEvent(m)
	t.hasFrames, t.hasPacket = true, t.hasPacket || e.Packet != nil
	if !e.Has("sender") {
		return true
	}
	p := e.Packet
	t.senders[flowOf(&m)] = p.Sender
	if announced, err := netip.ParseAddr(p.IP.String()); err == nil {
		t.see(p.Sender, announced, p.Port, p.CPort)
	}
	t.see(p.Sender, e.From.Addr(), p.Port, p.CPort)
	for _, g := range e.Gossip() {
		ip, _ := netip.ParseAddr(g.IP.String())
		t.see(g.ID, ip, g.Port, g.CPort)
	}
	return true
}

func (t *Traffic) surveyClient(m *capture.Message) {
	if startsCommand(m.Bytes) {
		t.received[m.To]++
	}
	t.encrypted = t.encrypted || bytes.HasPrefix(m.Bytes, []byte{22, 3}) // the start of a TLS handshake
	if !t.HasCommands() && len(t.others) < listed {
		if link := fmt.Sprintf("%s -> %s", m.From, m.To); !slices.Contains(t.others, link) {
			t.others = append(t.others, link)
		}
	}
}

func (t *Traffic) see(id bus.ID, ip netip.Addr, port, cport uint16) {
	n := t.byID[id]
	if n == nil {
		n = &Node{ID: id}
		t.byID[id], t.Nodes = n, append(t.Nodes, n)
	}
	if !ip.IsValid() {
		return
	}
	if port != 0 {
		n.Addr = netip.AddrPortFrom(ip, port)
		t.listeners[n.Addr] = id
	}
	if cport != 0 {
		n.Bus = netip.AddrPortFrom(ip, cport)
		t.listeners[n.Bus] = id
	}
}

// identify sets the Sender and the Receiver of an event, where the capture shows them.
func (t *Traffic) identify(e *Event) {
	if e.Has("sender") {
		e.Sender = e.Packet.Sender
	}
	if !e.From.IsValid() {
		return
	}
	if e.Packet != nil && e.Packet.Light { // a light header names no sender, so take it from the link's other packets
		e.Sender = t.senders[flowOf(&e.Message)]
	}
	if e.Receiver = t.senders[flowOf(&e.Message).reverse()]; e.Receiver.IsZero() {
		e.Receiver = t.listeners[e.To]
	}
	if e.Sender.IsZero() {
		e.Sender = t.listeners[e.From]
	}
}

// Gossip returns the gossip entries of a packet, or nil for any other event.
func (e *Event) Gossip() []bus.Gossip {
	if e.Packet != nil {
		if ping, ok := e.Packet.Body.(*bus.Ping); ok {
			return ping.Gossip
		}
	}
	return nil
}
