package capture_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/harness/peer/capture"
)

// frameOf returns one packet with the header of a link type.
func frameOf(t *testing.T, link layers.LinkType, seq uint32, payload []byte) []byte {
	t.Helper()
	ip := &layers.IPv4{Version: 4, TTL: 64, Protocol: layers.IPProtocolTCP, SrcIP: peer.Addr().AsSlice(), DstIP: nodeBus.Addr().AsSlice()}
	tcp := &layers.TCP{SrcPort: 40001, DstPort: 17000, Seq: seq, ACK: true}
	if err := tcp.SetNetworkLayerForChecksum(ip); err != nil {
		t.Fatal(err)
	}
	buf := gopacket.NewSerializeBuffer()
	if err := gopacket.SerializeLayers(buf, gopacket.SerializeOptions{FixLengths: true}, ip, tcp, gopacket.Payload(payload)); err != nil {
		t.Fatal(err)
	}
	var head []byte
	switch link {
	case layers.LinkTypeEthernet:
		head = append(make([]byte, 12), 8, 0)
	case layers.LinkTypeNull: // the address family, in the capturing machine's byte order
		head = []byte{2, 0, 0, 0}
	case layers.LinkTypeLoop:
		head = []byte{0, 0, 0, 2}
	case layers.LinkTypeLinuxSLL: // tcpdump -i any
		head = append(make([]byte, 14), 8, 0)
		head[3], head[5] = 4, 6 // a six-byte Ethernet address
		head[2], head[3] = 3, 4
	case layers.LinkTypeLinuxSLL2:
		head = append([]byte{8, 0}, make([]byte, 18)...)
		head[7], head[9], head[11] = 1, 1, 6
	}
	return append(head, buf.Bytes()...)
}

// pcapOf writes packets as tcpdump does on a machine with the given byte order.
func pcapOf(order binary.AppendByteOrder, magic uint32, link layers.LinkType, frames ...[]byte) []byte {
	out := order.AppendUint32(nil, magic)
	out = order.AppendUint16(order.AppendUint16(out, 2), 4)
	out = append(out, make([]byte, 8)...)
	out = order.AppendUint32(order.AppendUint32(out, 262144), uint32(link))
	for i, f := range frames {
		for _, v := range []int{1_700_000_000, i + 1, len(f), len(f)} {
			out = order.AppendUint32(out, uint32(v))
		}
		out = append(out, f...)
	}
	return out
}

func TestPcap(t *testing.T) {
	ping := fixture.Get("ping_full").Frame
	links := []layers.LinkType{
		layers.LinkTypeEthernet, layers.LinkTypeNull, layers.LinkTypeLoop, layers.LinkTypeRaw, 12, 14, 228,
		layers.LinkTypeLinuxSLL, layers.LinkTypeLinuxSLL2,
	}
	for _, link := range links {
		first, second := frameOf(t, link, 5, ping[:1000]), frameOf(t, link, 1005, ping[1000:])
		for name, file := range map[string][]byte{
			"little-endian":              pcapOf(binary.LittleEndian, 0xa1b2c3d4, link, first, second),
			"big-endian":                 pcapOf(binary.BigEndian, 0xa1b2c3d4, link, first, second),
			"little-endian, nanoseconds": pcapOf(binary.LittleEndian, 0xa1b23c4d, link, first, second),
			"big-endian, nanoseconds":    pcapOf(binary.BigEndian, 0xa1b23c4d, link, first, second),
		} {
			if !capture.Is(file) {
				t.Errorf("%s, %s: not known as a capture", link, name)
			}
			msgs := read(t, bytes.NewReader(file))
			if len(msgs) != 1 || !msgs[0].Bus || msgs[0].Err != nil || !bytes.Equal(msgs[0].Bytes, ping) || msgs[0].From != peer || msgs[0].To != nodeBus {
				t.Errorf("link type %d, %s: %+v", link, name, msgs)
				continue
			}
			if ns := msgs[0].At.Nanosecond(); ns != 2 && ns != 2000 {
				t.Errorf("link type %d, %s: at %s", link, name, msgs[0].At)
			}
		}
		if msgs, ok := capture.Frames([][]byte{first, second}); link != 14 && (!ok || len(msgs) != 1 || !bytes.Equal(msgs[0].Bytes, ping)) {
			t.Errorf("link type %d, without a file: %v %+v", link, ok, msgs)
		}
	}
	if _, ok := capture.Frames([][]byte{ping}); ok {
		t.Error("a packet of the bus is taken for one of a network")
	}
	if _, err := capture.Read(bytes.NewReader(pcapOf(binary.LittleEndian, 0xa1b2c3d4, 189, ping))); err == nil ||
		err.Error() != "capture: packet 1: unsupported link type 189; capture on loopback or Ethernet" {
		t.Errorf("USB: %v", err)
	}
}

func TestCompressed(t *testing.T) {
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	if _, err := w.Write(record(t, data("oracle", peer, nodeBus, fixture.Get("ping").Frame, "")).Bytes()); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if !capture.Is(file.Bytes()) {
		t.Error("not known as a capture")
	}
	if msgs := read(t, &file); len(msgs) != 1 || !msgs[0].Bus {
		t.Errorf("%+v", msgs)
	}
}

// A capture that starts or has a gap inside a packet yields every packet whose beginning it has.
func TestLateCaptures(t *testing.T) {
	ping, update := fixture.Get("ping_full").Frame, fixture.Get("update").Frame
	stream := slices.Concat(ping, update, ping, update)
	at := func(from, to int) []byte {
		return frameOf(t, layers.LinkTypeEthernet, 0xffffff00+uint32(from), stream[from:to])
	}
	type got struct {
		bytes int
		err   string
	}
	left := capture.ErrLeftOut.Error()
	for name, tc := range map[string]struct {
		frames [][]byte
		want   []got
	}{
		"from the middle of the first": {
			[][]byte{at(100, 3000), at(3000, len(stream))},
			[]got{{len(ping) - 100, left}, {len(update), ""}, {len(ping), ""}, {len(update), ""}},
		},
		"its second segment is lost": {
			[][]byte{at(0, 1000), at(2000, len(stream))},
			[]got{{1000, "the next 1000 bytes are missing from the capture"}, {len(ping) - 2000, left}, {len(update), ""}, {len(ping), ""}, {len(update), ""}},
		},
		"only the end of one": {
			[][]byte{at(len(stream)-50, len(stream))},
			[]got{{50, ""}},
		},
	} {
		var have []got
		for _, m := range read(t, bytes.NewReader(pcapOf(binary.LittleEndian, 0xa1b2c3d4, layers.LinkTypeEthernet, tc.frames...))) {
			g := got{bytes: len(m.Bytes)}
			if m.Err != nil {
				g.err = m.Err.Error()
			}
			have = append(have, g)
		}
		if !slices.Equal(have, tc.want) {
			t.Errorf("%s:\ngot  %v\nwant %v", name, have, tc.want)
		}
	}
}

// A published message may look like the start of a packet.
func TestTextLikeASignature(t *testing.T) {
	ping := fixture.Get("ping").Frame
	b := slices.Concat([]byte("xxRCmb and more RCmb\x00\x00\x10\x00 text"), ping, ping)
	msgs := capture.Cut(b)
	if len(msgs) != 3 || msgs[0].Err != capture.ErrLeftOut || !bytes.Equal(msgs[1].Bytes, ping) || !bytes.Equal(msgs[2].Bytes, ping) {
		t.Errorf("%d messages", len(msgs))
	}
}

func BenchmarkRead(b *testing.B) {
	ping := fixture.Get("ping").Frame
	file := record(b, slices.Repeat([]capture.Event{data("oracle", peer, nodeBus, ping, "")}, 20_000)...)
	b.SetBytes(int64(file.Len()))
	for b.Loop() {
		if msgs, err := capture.Read(bytes.NewReader(file.Bytes())); err != nil || len(msgs) != 20_000 {
			b.Fatal(len(msgs), err)
		}
	}
}
