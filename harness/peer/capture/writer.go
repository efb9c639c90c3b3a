// Package capture reads packet captures, and writes the traffic of a run as a pcapng file for Wireshark, tcpdump and
// slotdiff decode.
//
// A written file is a reconstruction. The bytes and their order in each direction are real, but the TCP and IP headers are synthetic. The
// package opens no socket and sniffs no network.
package capture

import (
	"fmt"
	"io"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/gopacket/gopacket/pcapgo"
)

// Kind says what happened on a connection.
type Kind uint8

// The kinds of events.
const (
	Open  Kind = iota // From has connected to To
	Data              // From has sent Bytes to To
	Close             // either end has closed the connection
)

// Event is one thing that happened on a connection.
type Event struct {
	Kind  Kind
	At    time.Time
	Side  string // one of the sides that the Writer was made for
	From  netip.AddrPort
	To    netip.AddrPort
	Bytes []byte
	Note  string // kept as the comment of the first packet; may be empty
}

// maxSegment is the payload limit of a synthetic segment, so that it fits in an IP packet with its headers.
const maxSegment = 32 << 10

// Writer writes one file. Its methods may be called from several goroutines.
type Writer struct {
	mu    sync.Mutex
	ng    *pcapgo.NgWriter
	sides map[string]int // to interface number
	flows map[flow]*flowState
	id    uint16
	err   error
}

// flow is one direction of a connection.
type flow struct {
	side     string
	from, to netip.AddrPort
}

func (f flow) reverse() flow { return flow{side: f.side, from: f.to, to: f.from} }

type flowState struct {
	next uint32 // sequence number of the next byte
	open bool
}

// NewWriter starts a file with an interface for each side. There must be at least one. The comment goes into the file header.
func NewWriter(w io.Writer, comment string, sides ...string) (*Writer, error) {
	if len(sides) == 0 {
		return nil, fmt.Errorf("capture: no side given; a capture file needs at least one")
	}
	c := &Writer{sides: make(map[string]int), flows: make(map[flow]*flowState)}
	for i, side := range sides {
		intf := pcapgo.NgInterface{
			Name: side, LinkType: layers.LinkTypeRaw, OS: runtime.GOOS,
			Comment: "TCP and IP headers are made up", TimestampResolution: 9,
		}
		var err error
		if i == 0 {
			c.ng, err = pcapgo.NewNgWriterInterface(w, intf, pcapgo.NgWriterOptions{
				SectionInfo: pcapgo.NgSectionInfo{Application: "slotdiff", Comment: comment},
			})
		} else {
			_, err = c.ng.AddInterface(intf)
		}
		if err != nil {
			return nil, fmt.Errorf("capture: %w", err)
		}
		c.sides[side] = i
	}
	return c, nil
}

// Write adds an event. Data on an unopened connection opens it. The first write error is sticky: every later Write and Flush returns it.
func (w *Writer) Write(ev Event) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = w.write(ev)
	}
	return w.err
}

// Flush writes what is buffered to the file.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		if err := w.ng.Flush(); err != nil {
			w.err = fmt.Errorf("capture: %w", err)
		}
	}
	return w.err
}

func (w *Writer) write(ev Event) error {
	if _, ok := w.sides[ev.Side]; !ok {
		return fmt.Errorf("capture: no side %q was declared when the file was started", ev.Side)
	}
	if !ev.From.IsValid() || !ev.To.IsValid() || ev.From.Addr().Is4() != ev.To.Addr().Is4() {
		return fmt.Errorf("capture: cannot send from %s to %s: want valid addresses of one IP version", ev.From, ev.To)
	}
	f := flow{side: ev.Side, from: ev.From, to: ev.To}
	switch ev.Kind {
	case Open:
		return w.open(f, ev)
	case Data:
		if w.flows[f] == nil || !w.flows[f].open {
			if err := w.open(f, ev); err != nil {
				return err
			}
		}
		for b := range slices.Chunk(ev.Bytes, maxSegment) {
			if err := w.segment(f, ev, layers.TCP{PSH: true, ACK: true}, b); err != nil {
				return err
			}
			w.flows[f].next += uint32(len(b))
			ev.Note = ""
		}
		return nil
	case Close:
		return w.close(f, ev)
	default:
		panic(fmt.Sprintf("capture: kind %d", ev.Kind))
	}
}

// open writes the opening handshake.
func (w *Writer) open(f flow, ev Event) error {
	w.flows[f], w.flows[f.reverse()] = &flowState{open: true}, &flowState{open: true}
	return w.handshake(f, ev, layers.TCP{SYN: true})
}

// close writes the closing handshake. A second close writes nothing.
func (w *Writer) close(f flow, ev Event) error {
	if w.flows[f] == nil || !w.flows[f].open {
		return nil
	}
	w.flows[f].open, w.flows[f.reverse()].open = false, false
	return w.handshake(f, ev, layers.TCP{FIN: true, ACK: true})
}

// handshake writes a segment with these flags, the same from the other end with an acknowledgement, and the last acknowledgement.
func (w *Writer) handshake(f flow, ev Event, flags layers.TCP) error {
	for _, from := range []flow{f, f.reverse()} {
		if err := w.segment(from, ev, flags, nil); err != nil {
			return err
		}
		w.flows[from].next++
		flags.ACK, ev.Note = true, ""
	}
	return w.segment(f, ev, layers.TCP{ACK: true}, nil)
}

// segment writes one packet of f with the given flags.
func (w *Writer) segment(f flow, ev Event, tcp layers.TCP, payload []byte) error {
	tcp.SrcPort = layers.TCPPort(f.from.Port())
	tcp.DstPort = layers.TCPPort(f.to.Port())
	tcp.Seq = w.flows[f].next
	if tcp.ACK {
		tcp.Ack = w.flows[f.reverse()].next
	}
	tcp.Window = 65535
	var ip gopacket.SerializableLayer
	var network gopacket.NetworkLayer
	if f.from.Addr().Is4() {
		w.id++
		ip4 := &layers.IPv4{
			Version: 4, TTL: 64, Id: w.id, Flags: layers.IPv4DontFragment, Protocol: layers.IPProtocolTCP,
			SrcIP: f.from.Addr().AsSlice(), DstIP: f.to.Addr().AsSlice(),
		}
		ip, network = ip4, ip4
	} else {
		ip6 := &layers.IPv6{
			Version: 6, HopLimit: 64, NextHeader: layers.IPProtocolTCP,
			SrcIP: f.from.Addr().AsSlice(), DstIP: f.to.Addr().AsSlice(),
		}
		ip, network = ip6, ip6
	}
	buf := gopacket.NewSerializeBuffer()
	if err := tcp.SetNetworkLayerForChecksum(network); err != nil {
		return fmt.Errorf("capture: %w", err)
	}
	opts := gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}
	if err := gopacket.SerializeLayers(buf, opts, ip, &tcp, gopacket.Payload(payload)); err != nil {
		return fmt.Errorf("capture: %w", err)
	}
	ci := gopacket.CaptureInfo{
		Timestamp: ev.At, CaptureLength: len(buf.Bytes()), Length: len(buf.Bytes()),
		InterfaceIndex: w.sides[f.side],
	}
	var ngOpts pcapgo.NgPacketOptions
	if ev.Note != "" {
		ngOpts.Comments = []string{ev.Note}
	}
	if err := w.ng.WritePacketWithOptions(ci, buf.Bytes(), ngOpts); err != nil {
		return fmt.Errorf("capture: %w", err)
	}
	return nil
}
