package virtual

import (
	"bytes"
	"cmp"
	"net"
	"net/netip"
	"os"
	"time"
)

// stream is a [net.Conn] whose reads run the world, so that ordinary client code works in it. Deadlines are in real time, and have no
// effect: [Config].ReadTimeout takes their place.
type stream struct {
	conn     *Conn
	peer     netip.AddrPort
	received bytes.Buffer
}

func (w *World) dialStream(addr netip.AddrPort) (_ net.Conn, err error) {
	s := &stream{peer: addr}
	if s.conn, err = w.Dial(addr, func(p []byte) { s.received.Write(p) }); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *stream) Read(p []byte) (int, error) {
	w := s.conn.world
	readable := func() bool { return s.received.Len() > 0 || s.conn.closed }
	if !readable() && !w.RunUntil(w.config.ReadTimeout, readable) {
		return 0, cmp.Or(w.ctx.Err(), os.ErrDeadlineExceeded)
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
func (*stream) SetDeadline(time.Time) error      { return nil }
func (*stream) SetReadDeadline(time.Time) error  { return nil }
func (*stream) SetWriteDeadline(time.Time) error { return nil }
