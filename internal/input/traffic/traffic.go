// Package traffic interprets a capture: which node sent and received each bus packet, and the commands and replies of clients. It prints
// them, or a timeline of what changed. Capture formats and TCP are left to harness/capture.
package traffic

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/capture"
	"github.com/slotdiff/slotdiff/harness/capture/hexdump"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Event is a bus packet, a command or a reply. Other bytes have none of the three.
type Event struct {
	capture.Message

	// Packet is nil unless Bus is set and the bytes show at least the type. It has zeros for what the capture lacks; see [Event.Has].
	Packet *bus.Packet
	// Sender and Receiver are the nodes at the two ends. They are zero for a client, or if the capture does not show them.
	Sender, Receiver bus.ID

	Command []string
	Reply   *resp.Value
	// Peer is the reply to a command, or the command of a reply. It is nil if that is missing or uncertain.
	Peer *Event
}

// Traffic is the content of a capture.
type Traffic struct {
	Events []*Event // in order of time
	// Nodes are those that sent a packet or were gossiped about, in order of appearance.
	Nodes []*Node
}

// Node is a member of the captured cluster. Its addresses are invalid if the capture does not show them.
type Node struct {
	ID        bus.ID
	Addr, Bus netip.AddrPort
}

// Read decodes a capture, raw packets or a hex dump of either. With an error it returns what came before it.
func Read(data []byte) (*Traffic, error) {
	messages, err := messagesOf(data)
	t := &Traffic{Events: decodeClients(messages)}
	for _, e := range t.Events {
		if e.Bus && !errors.Is(e.Err, capture.ErrLeftOut) {
			e.Packet = parsePacket(e.Bytes)
		}
	}
	t.identify()
	return t, err
}

// IsBinary reports whether data is a capture or raw bus packets, and not text.
func IsBinary(data []byte) bool {
	signature := []byte(bus.Signature)
	return capture.Is(data) || bytes.HasPrefix(data, signature) || bytes.Contains(data, signature) && bytes.IndexByte(data, 0) >= 0
}

func messagesOf(data []byte) ([]capture.Message, error) {
	switch {
	case len(data) == 0:
		return nil, errors.New("the input is empty")
	case capture.Is(data):
		return capture.Read(bytes.NewReader(data))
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

// identify lists the nodes and names the ends of each event.
func (t *Traffic) identify() {
	nodes := map[bus.ID]*Node{}
	senders := map[flow]bus.ID{}
	listeners := map[netip.AddrPort]bus.ID{}
	see := func(id bus.ID, ip netip.Addr, port, cport uint16) {
		n := nodes[id]
		if n == nil {
			n = &Node{ID: id}
			nodes[id], t.Nodes = n, append(t.Nodes, n)
		}
		if !ip.IsValid() {
			return
		}
		if port != 0 {
			n.Addr = netip.AddrPortFrom(ip, port)
			listeners[n.Addr] = id
		}
		if cport != 0 {
			n.Bus = netip.AddrPortFrom(ip, cport)
			listeners[n.Bus] = id
		}
	}
	for _, e := range t.Events {
		if !e.Has("sender") {
			continue
		}
		p := e.Packet
		e.Sender, senders[flowOf(&e.Message)] = p.Sender, p.Sender
		if announced, err := netip.ParseAddr(p.IP.String()); err == nil {
			see(p.Sender, announced, p.Port, p.CPort)
		}
		see(p.Sender, e.From.Addr(), p.Port, p.CPort)
		for _, g := range e.Gossip() {
			ip, _ := netip.ParseAddr(g.IP.String())
			see(g.ID, ip, g.Port, g.CPort)
		}
	}
	for _, e := range t.Events {
		if !e.From.IsValid() {
			continue
		}
		if e.Receiver = senders[flowOf(&e.Message).reverse()]; e.Receiver.IsZero() {
			e.Receiver = listeners[e.To]
		}
		if e.Sender.IsZero() {
			e.Sender = listeners[e.From]
		}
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
