//go:build slow

package relay_test

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
)

// streams are the relays of the nodes a, b and c. Only c listens; the others dial it from their own addresses.
type streams struct {
	*relay.Net
	t      *testing.T
	front  netip.AddrPort
	server *net.TCPListener
	held   chan string // the sender of each chunk that is held back
}

var sources = map[string]string{"a": "127.0.1.1", "b": "127.0.1.2"}

func newStreams(t *testing.T) *streams {
	s := &streams{t: t, held: make(chan string, 8)}
	s.Net = relay.New(relay.Config{Stream: true, DropUnopened: true, Trace: func(ev relay.TraceEvent) {
		if ev.Fate == relay.Held {
			s.held <- ev.From
		}
	}})
	var err error
	s.server, err = net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	t.Cleanup(func() { s.Close(); s.server.Close() })
	must(t, s.server.SetDeadline(time.Now().Add(testTime)))
	for _, name := range []string{"a", "b", "c"} {
		s.front, err = s.Listen(name, 0)
		must(t, err)
	}
	for name, ip := range sources {
		s.KnowSource(name, netip.MustParseAddr(ip))
	}
	must(t, s.Serve("c", s.server.Addr().(*net.TCPAddr).AddrPort()))
	return s
}

// dial connects a node to c and sends its name.
func (s *streams) dial(name string) net.Conn {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(sources[name])}}
	c, err := d.DialContext(s.t.Context(), "tcp4", s.front.String())
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		s.t.Skip("this system has no second loopback address:", err)
	} else if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { c.Close() })
	s.write(c, name)
	return c
}

// accept returns the next connection that reaches c, which must be from that node.
func (s *streams) accept(name string) net.Conn {
	s.t.Helper()
	c, err := s.server.Accept()
	must(s.t, err)
	s.t.Cleanup(func() { c.Close() })
	s.read(c, name)
	return c
}

func (s *streams) write(c net.Conn, text string) {
	_, err := io.WriteString(c, text)
	must(s.t, err)
}

func (s *streams) read(c net.Conn, want string) {
	s.t.Helper()
	must(s.t, c.SetDeadline(time.Now().Add(testTime)))
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		s.t.Fatalf("got %q, %v; want %q", got, err, want)
	}
}

func (s *streams) awaitHeld(name string) {
	s.t.Helper()
	select {
	case from := <-s.held:
		if from != name {
			s.t.Fatalf("a chunk of %s is held, want one of %s", from, name)
		}
	case <-time.After(testTime):
		s.t.Fatalf("nothing of %s is held", name)
	}
}

func TestStreamIsCutOneWayForOnePair(t *testing.T) {
	s := newStreams(t)
	a := s.dial("a")
	fromA := s.accept("a")
	must(t, s.Cut("a", "c", relay.Silence))
	s.write(a, "late")
	s.awaitHeld("a")
	s.write(fromA, "back")
	s.read(a, "back")
	s.dial("b")
	s.accept("b")
	must(t, s.Heal("a", "c"))
	s.read(fromA, "late")
}

func TestAbandonedAttemptNeverArrives(t *testing.T) {
	s := newStreams(t)
	must(t, s.Cut("a", "c", relay.Silence))
	a := s.dial("a")
	s.awaitHeld("a")
	must(t, a.(*net.TCPConn).CloseWrite())
	must(t, a.SetDeadline(time.Now().Add(testTime)))
	if _, err := a.Read(make([]byte, 1)); err != io.EOF {
		t.Fatalf("the relay keeps the link: %v", err)
	}
	must(t, s.Heal("a", "c"))
	s.dial("b")
	s.accept("b")
}
