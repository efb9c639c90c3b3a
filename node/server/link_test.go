//go:build slow

package server

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// chunked is a connection that yields at most n bytes a read.
type chunked struct {
	net.Conn
	data []byte
	n    int
}

func (c *chunked) Read(p []byte) (int, error) {
	if len(c.data) == 0 {
		return 0, io.EOF
	}
	n := copy(p, c.data[:min(c.n, len(c.data))])
	c.data = c.data[n:]
	return n, nil
}

// frame makes bytes that FrameLen takes for a packet of n bytes.
func frame(n int, fill byte) []byte {
	b := bytes.Repeat([]byte{fill}, n)
	copy(b, "RCmb")
	binary.BigEndian.PutUint32(b[4:], uint32(n))
	return b
}

// The buffer grows up to its bound while reads fill it, and stays the same for a quiet link.
func TestFrameReaderGrowsWithInput(t *testing.T) {
	one := frame(bus.HeaderLen, 1)
	for _, tc := range []struct{ frames, want int }{{1, linkBuffer}, {4 * busyLinkBuffer / bus.HeaderLen, busyLinkBuffer}} {
		r := frameReader{}
		c := &chunked{data: bytes.Repeat(one, tc.frames), n: 1 << 30}
		got := 0
		for r.fill(c) == nil {
			list, bad := r.frames()
			if got += len(list); bad {
				t.Fatal("bytes that begin no frame")
			}
		}
		if got != tc.frames || len(r.buf) != tc.want {
			t.Errorf("%d frames of %d, a buffer of %d bytes, want %d", got, tc.frames, len(r.buf), tc.want)
		}
	}
}

// TestFrameReader cuts a stream of frames in pieces of every size and wants the
// same frames back.
func TestFrameReader(t *testing.T) {
	want := [][]byte{frame(bus.HeaderLen, 1), frame(bus.HeaderLen+104, 2), frame(3<<20, 3), frame(bus.HeaderLen, 4)}
	stream := bytes.Join(want, nil)
	for _, n := range []int{1 << 22, 1 << 16, 4096, 2257, 2256, 7} {
		if got := readAll(t, &chunked{data: stream, n: n}, false); !slices.EqualFunc(got, want, bytes.Equal) {
			t.Fatalf("chunks of %d: the %d frames differ from those sent", n, len(got))
		}
	}
	// If the input does not start a packet, its first eight bytes are the last frame.
	got := readAll(t, &chunked{data: append(frame(bus.HeaderLen, 1), "GET / HTTP/1.1"...), n: 3}, true)
	if len(got) != 2 || string(got[1]) != "GET / HT" {
		t.Errorf("got %d frames, the last %q", len(got), got[len(got)-1])
	}
	// A huge announced length costs no memory before the bytes come.
	r := frameReader{}
	c := &chunked{data: append([]byte("RCmb\xff\xff\xff\xff"), make([]byte, 100)...), n: 1000}
	for r.fill(c) == nil {
		if list, bad := r.frames(); len(list) > 0 || bad {
			t.Fatal("a frame of 108 bytes out of 4 GB")
		}
	}
	if len(r.buf) > linkBuffer {
		t.Errorf("a buffer of %d bytes for 108", len(r.buf))
	}
}

func readAll(t *testing.T, c net.Conn, wantBad bool) (got [][]byte) {
	t.Helper()
	r := frameReader{}
	for {
		err := r.fill(c)
		list, bad := r.frames()
		for _, f := range list {
			got = append(got, bytes.Clone(f))
		}
		if bad != (wantBad && len(got) == 2) {
			t.Fatalf("bad = %v after %d frames", bad, len(got))
		}
		if err != nil || bad {
			return got
		}
	}
}

// If this machine lacks the source address, the link is dialed without it.
func TestDialFromUnavailableAddress(t *testing.T) {
	l, _ := listenLocal(t)
	s := &server{ctx: t.Context()}
	nc, err := s.dialFrom(net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 0}}, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	nc.Close()
	nc, err = s.dialFrom(net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}}, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	nc.Close()
}

// Frames for a link that is still connecting count toward cluster-link-sendbuf-limit.
func TestEarlyFramesCountAsQueued(t *testing.T) {
	l := &link{id: 2}
	s := &server{links: map[cluster.LinkID]*link{2: l}}
	for range 3 {
		s.sendFrames([]cluster.Send{{Link: 2, Frame: frame(bus.HeaderLen, 1)}})
	}
	if l.earlyBytes != 3*bus.HeaderLen || len(l.early) != 3 {
		t.Errorf("%d bytes of %d frames", l.earlyBytes, len(l.early))
	}
}

// An address in nodes.conf may be a host name.
func TestDialHostName(t *testing.T) {
	t.Parallel()
	l, port := listenLocal(t)
	text := fmt.Sprintf("%040d 127.0.0.1:0@0 myself,master - 0 0 1 connected\n%040d localhost:1@%d master - 0 0 2 disconnected 0-16383\nvars currentEpoch 2 lastVoteEpoch 0\n",
		1, 2, port)
	start(t, dirWith(t, "nodes.conf", text))
	accept(t, l)
}

// maxclients counts two connections for each other node, whether or not they are established.
func TestMaxClientsCountsBusLinks(t *testing.T) {
	t.Parallel()
	text := fmt.Sprintf("%040d 127.0.0.1:0@0 myself,master - 0 0 1 connected\n%040d 127.0.0.1:1@1 master,noaddr - 0 0 2 disconnected\nvars currentEpoch 2 lastVoteEpoch 0\n", 1, 2)
	n := start(t, dirWith(t, "nodes.conf", text), "--maxclients", "4")
	c, r := n.dialClient()
	defer c.Close()
	for _, want := range []string{"+PONG", "-ERR max number of clients + cluster connections reached"} {
		eventually(t, want, func() bool { return strings.HasPrefix(n.do("PING"), want) })
		fmt.Fprint(c, "PING\r\n")
		readReply(t, r)
		second, in := n.dialClient()
		defer second.Close()
		fmt.Fprint(second, "PING\r\n")
		readReply(t, in)
	}
}
