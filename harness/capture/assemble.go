package capture

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// assembler groups packets by TCP connection.
type assembler struct {
	streams map[flow]*stream
	order   []*stream
	count   int
}

// add processes one packet. It ignores anything but TCP, and returns an error for an unsupported link type.
func (a *assembler) add(p packet) error {
	dec := decoder(p.link)
	if dec == nil {
		return fmt.Errorf("unsupported link type %d; capture on loopback or Ethernet", p.link)
	}
	f, tcp := tcpOf(gopacket.NewPacket(p.data, dec, gopacket.NoCopy))
	if tcp != nil {
		a.tcp(f, tcp, p)
	}
	return nil
}

func (a *assembler) tcp(f flow, tcp *layers.TCP, p packet) {
	f.side = p.side
	s := a.streams[f]
	if s == nil || tcp.SYN { // a SYN starts a new connection on the same ports
		s = &stream{flow: f}
		if a.streams == nil {
			a.streams = map[flow]*stream{}
		}
		a.streams[f] = s
		a.order = append(a.order, s)
	}
	if tcp.SYN {
		s.opened, s.known, s.next = true, true, int64(tcp.Seq)+1
		return
	}
	a.count++
	s.add(segment{order: a.count, at: p.at, seq: s.extend(tcp.Seq), data: bytes.Clone(tcp.Payload), note: p.note})
}

// messages returns the content of all connections in time order.
func (a *assembler) messages() []Message {
	var all []Message
	for _, s := range a.order {
		all = append(all, s.messages()...)
	}
	slices.SortStableFunc(all, func(a, b Message) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.order, b.order)) })
	return all
}

// These pcap link types carry raw IP packets, without a link header.
const (
	linkRawBSD     = 12
	linkRawOpenBSD = 14
	linkIPv4       = 228
	linkIPv6       = 229
)

// decoder returns the decoder for a link type, or nil if there is none.
func decoder(link layers.LinkType) gopacket.Decoder {
	switch link {
	case linkRawBSD, linkRawOpenBSD, linkIPv4, linkIPv6:
		return layers.LinkTypeRaw
	}
	if link.String() == "UnknownLinkType" {
		return nil
	}
	return link
}

// tcpOf returns the flow and the TCP layer of a packet. The layer is nil if there is none.
func tcpOf(p gopacket.Packet) (flow, *layers.TCP) {
	tcp, ok := p.Layer(layers.LayerTypeTCP).(*layers.TCP)
	if !ok || p.NetworkLayer() == nil {
		return flow{}, nil
	}
	src, ok1 := netip.AddrFromSlice(p.NetworkLayer().NetworkFlow().Src().Raw())
	dst, ok2 := netip.AddrFromSlice(p.NetworkLayer().NetworkFlow().Dst().Raw())
	if !ok1 || !ok2 {
		return flow{}, nil
	}
	return flow{from: netip.AddrPortFrom(src, uint16(tcp.SrcPort)), to: netip.AddrPortFrom(dst, uint16(tcp.DstPort))}, tcp
}

// Frames reads packets without a capture file around them, as tcpdump and Wireshark print them. Each starts at its Ethernet or IP header.
// ok is false if the first is not such a packet.
func Frames(frames [][]byte) (messages []Message, ok bool) {
	var a assembler
	for i, f := range frames {
		link, found := guess(f)
		if !found && i == 0 {
			return nil, false
		}
		if err := a.add(packet{data: f, link: link}); err != nil {
			panic(err) // guess returns only supported link types
		}
	}
	return a.messages(), true
}

// guess finds the link type under which frame parses as a TCP packet.
func guess(frame []byte) (layers.LinkType, bool) {
	for _, link := range []layers.LinkType{
		layers.LinkTypeRaw, layers.LinkTypeEthernet, layers.LinkTypeLinuxSLL, layers.LinkTypeLinuxSLL2, layers.LinkTypeNull,
	} {
		if _, tcp := tcpOf(gopacket.NewPacket(frame, link, gopacket.NoCopy)); tcp != nil {
			return link, true
		}
	}
	return layers.LinkTypeRaw, false
}
