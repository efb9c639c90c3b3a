package capture

import (
	"cmp"
	"container/heap"
	"fmt"
	"net/netip"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/slotdiff/slotdiff/internal/lru"
)

const (
	// window is how many bytes of segments are held back, so that late ones can be sorted in. A segment counts with its overhead.
	window, overhead = 4 << 20, 200
	// maxStreams is how many streams are remembered. One that was forgotten continues as if the capture had started there.
	maxStreams = 1 << 14
)

// assembler groups packets by TCP connection, and emits the content of all connections in time order.
type assembler struct {
	emit    func(Message)
	streams *lru.Cache[flow, *stream]
	held    byTime
	size    int // of held
	count   int
}

func newAssembler(emit func(Message)) *assembler {
	streams := lru.New[flow](maxStreams, (*stream).close)
	return &assembler{emit: emit, streams: streams}
}

// byTime is a heap of segments, the earliest first.
type byTime []*segment

func (h byTime) Len() int      { return len(h) }
func (h byTime) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *byTime) Push(seg any) { *h = append(*h, seg.(*segment)) }

func (h byTime) Less(i, j int) bool {
	return cmp.Or(h[i].at.Compare(h[j].at), cmp.Compare(h[i].order, h[j].order)) < 0
}

func (h *byTime) Pop() any {
	last := len(*h) - 1
	seg := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return seg
}

// add processes one packet. It ignores anything but TCP, and returns an error for an unsupported link type.
func (a *assembler) add(p packet) error {
	dec := decoder(p.link)
	if dec == nil {
		return fmt.Errorf("unsupported link type %d; capture on loopback or Ethernet", p.link)
	}
	f, tcp := tcpOf(gopacket.NewPacket(p.data, dec, gopacket.DecodeOptions{NoCopy: true, Lazy: true}))
	if tcp != nil {
		a.tcp(f, tcp, p)
	}
	return nil
}

func (a *assembler) tcp(f flow, tcp *layers.TCP, p packet) {
	f.side = p.side
	if tcp.SYN { // it starts a new connection on the same ports
		a.streams.Remove(f)
		a.streams.Add(f, &stream{flow: f, emit: a.emit, opened: true, known: true, latest: int64(tcp.Seq) + 1})
		return
	}
	if len(tcp.Payload) == 0 {
		return
	}
	s, ok := a.streams.Get(f)
	if !ok {
		s = &stream{flow: f, emit: a.emit}
		a.streams.Add(f, s)
	}
	a.count++
	seg := &segment{stream: s, order: a.count, at: p.at, seq: s.extend(tcp.Seq), data: tcp.Payload, note: p.note}
	s.add(seg)
	heap.Push(&a.held, seg)
	a.size += len(seg.data) + overhead
	a.release(window)
}

// release reads the earliest segments until at most keep bytes are held.
func (a *assembler) release(keep int) {
	for a.size > keep {
		seg := heap.Pop(&a.held).(*segment)
		a.size -= len(seg.data) + overhead
		seg.stream.readThrough(seg.seq)
	}
}

// end emits what is still held.
func (a *assembler) end() {
	for _, s := range a.streams.Values() {
		s.close()
	}
	a.release(0)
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
	a := newAssembler(func(m Message) { messages = append(messages, m) })
	for i, f := range frames {
		link, found := guess(f)
		if !found && i == 0 {
			return nil, false
		}
		if err := a.add(packet{data: f, link: link}); err != nil {
			panic(err) // guess returns only supported link types
		}
	}
	a.end()
	return messages, true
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
