package virtual

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// stream is a [net.Conn] whose reads run the world, so that ordinary client code works in it. Deadlines are in real time, so it only
// matters whether there is one: a timeout in virtual time takes their place.
type stream struct {
	conn     *Conn
	peer     netip.AddrPort
	received bytes.Buffer
	// A read ends with ctx, and after timeout unless isPatient is set.
	ctx       context.Context
	timeout   time.Duration
	isPatient bool
}

func (w *World) dialStream(addr netip.AddrPort) (_ net.Conn, err error) {
	s := &stream{peer: addr, ctx: w.ctx}
	if s.conn, err = w.Dial(addr, func(p []byte) { s.received.Write(p) }); err != nil {
		return nil, err
	}
	return s, nil
}

// Bind implements [transport.Simulated].
func (s *stream) Bind(ctx context.Context, timeout time.Duration) {
	if s.conn.world.config.ReadTimeout == 0 {
		s.ctx, s.timeout = ctx, timeout
	}
}

func (s *stream) Read(p []byte) (int, error) {
	w := s.conn.world
	readable := func() bool { return s.received.Len() > 0 || s.conn.closed }
	limit := s.timeout
	if s.isPatient {
		limit = clock.Forever
	}
	if !readable() {
		w.RunUntil(cmp.Or(w.config.ReadTimeout, limit), func() bool { return readable() || s.ctx.Err() != nil })
	}
	if !readable() {
		return 0, cmp.Or(s.ctx.Err(), os.ErrDeadlineExceeded)
	}
	return s.received.Read(p)
}

func (s *stream) Write(p []byte) (int, error) {
	s.conn.Send(p)
	return len(p), nil
}

func (s *stream) Close() error {
	s.conn.Close()
	return nil
}

func (s *stream) LocalAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(s.peer.Addr(), uint16(firstSourcePort+s.conn.id%sourcePorts)))
}

func (s *stream) RemoteAddr() net.Addr           { return net.TCPAddrFromAddrPort(s.peer) }
func (s *stream) SetDeadline(t time.Time) error  { return s.SetReadDeadline(t) }
func (*stream) SetWriteDeadline(time.Time) error { return nil }

func (s *stream) SetReadDeadline(t time.Time) error {
	s.isPatient = t.IsZero()
	return nil
}
