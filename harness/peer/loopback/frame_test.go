package loopback

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// packet is a PING whose header and gossip have these addresses.
func packet(header string, gossip ...string) []byte {
	body := &bus.Ping{}
	for _, ip := range gossip {
		body.Gossip = append(body.Gossip, bus.Gossip{IP: bus.IPFrom(ip)})
	}
	return (&bus.Packet{IP: bus.IPFrom(header), Body: body}).Seal().Append(nil)
}

func TestFrame(t *testing.T) {
	unterminated := packet("")
	copy(unterminated[2168:], bytes.Repeat([]byte("1"), bus.IPLen))
	more := packet("127.0.0.1", "10.0.0.1")
	more[15] = 9 // count: entries that are not there
	other := packet("", "10.0.0.1")
	other[13] = byte(bus.TypeFail)
	for _, tt := range []struct {
		name  string
		frame []byte
		host  string
	}{
		{"own address", packet(""), ""},
		{"loopback", packet("127.0.0.1", "127.0.0.2", "::1", ""), ""},
		{"header", packet("10.0.0.1"), "10.0.0.1"},
		{"gossip", packet("", "127.0.0.1", "10.0.0.1"), "10.0.0.1"},
		{"name", packet("", "example"), "example"},
		{"no end", unterminated, string(bytes.Repeat([]byte("1"), bus.IPLen))},
		{"count beyond the packet", more, "10.0.0.1"},
		{"no gossip in this type", other, ""},
		{"prefix alone", packet("10.0.0.1")[:bus.PrefixLen], ""},
	} {
		wantHost(t, tt.name, Guard{}.Frame(tt.frame), tt.host)
	}
}

// However a stream is split, it is rejected exactly when a packet with a foreign address is completed.
func TestStreamInPieces(t *testing.T) {
	good, bad := packet("127.0.0.1", "::1"), packet("", "127.0.0.1", "10.0.0.1")
	light := (&bus.Packet{Type: bus.TypePublish, Light: true}).Seal().Append(nil)
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var s Stream
		stream := bytes.Repeat(good, r.IntN(3))
		stream = append(stream, bytes.Repeat(light, r.IntN(3))...) // Redis closes the link here, and Valkey reads on
		stream = append(stream, bad...)
		end := len(stream)
		stream = append(stream, good...)
		for sent := 0; ; {
			n := min(len(stream)-sent, 1+r.IntN([]int{3, 100, 6000}[r.IntN(3)]))
			err := s.Next(Guard{}, stream[sent:sent+n])
			if sent += n; (err != nil) != (sent >= end) {
				t.Fatalf("%d of %d bytes sent, the foreign address is whole with %d: %v", sent, len(stream), end, err)
			}
			if err != nil {
				break
			}
		}
	}
}

// A truncated packet is completed from the next one, whose bytes then form the address.
func TestStreamJoinsTruncatedPacket(t *testing.T) {
	whole := packet("127.0.0.1")
	var s Stream
	if err := s.Next(Guard{}, whole[:2000]); err != nil {
		t.Fatal(err)
	}
	next := packet("")
	copy(next[168:], "10.0.0.1\x00") // 2168 bytes after the start of the first
	wantHost(t, "glued", s.Next(Guard{}, next), "10.0.0.1")

	s = Stream{}
	if err := s.Next(Guard{}, append([]byte("garbage!"), packet("10.0.0.1")...)); err != nil {
		t.Errorf("behind bytes that close the link nothing is read: %v", err)
	}
}

func TestFramesAllocateNothing(t *testing.T) {
	frame := packet("127.0.0.1", "127.0.0.1", "::1", "")
	var s Stream
	if n := testing.AllocsPerRun(100, func() { _ = s.Next(Guard{}, frame) }); n > 0 {
		t.Errorf("%v allocations a packet", n)
	}
}

func BenchmarkFrame(b *testing.B) {
	frame := packet("127.0.0.1", "127.0.0.1", "127.0.0.1", "127.0.0.1")
	for b.Loop() {
		_ = Guard{}.Frame(frame)
	}
}
