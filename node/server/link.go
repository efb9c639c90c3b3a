package server

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// link is a connection of the cluster bus.
type link struct {
	id         cluster.LinkID
	out        *outbox  // nil while connecting
	closed     bool     // the core has closed it or knows that it is down
	early      [][]byte // frames queued while connecting
	earlyBytes int64    // total length of early
	done       chan struct{}
}

// Cluster bus events.
type (
	busAccepted struct{ nc *net.TCPConn }
	dialed      struct {
		l   *link
		nc  *net.TCPConn // nil on failure
		err error
	}
	frames struct {
		l    *link
		list [][]byte
	}
	linkLost struct {
		l      *link
		reason string
	}
)

func addrOf(a net.Addr) netip.Addr { return a.(*net.TCPAddr).AddrPort().Addr().Unmap() }

func (s *server) handleBusAccepted(nc *net.TCPConn) {
	s.accepts++
	s.linkUp(&link{id: cluster.Inbound(s.accepts)}, nc)
}

// dial connects a link in the background.
func (s *server) dial(d cluster.Dial) {
	l := &link{id: d.Link}
	s.links[l.id] = l
	timeout := max(time.Duration(s.cfg.Int("cluster-node-timeout"))*time.Millisecond, time.Second)
	s.dialInBackground(s.dialer(timeout), d.Host, d.Port, func(nc *net.TCPConn, err error) any { return dialed{l, nc, err} })
}

// dialInBackground connects in another goroutine, and sends the event loop the event that result makes of the outcome.
func (s *server) dialInBackground(dialer net.Dialer, host string, port int, result func(nc *net.TCPConn, err error) any) {
	s.spawn(func() {
		nc, err := s.dialFrom(dialer, net.JoinHostPort(host, strconv.Itoa(port)))
		if !s.send(result(nc, err)) && nc != nil {
			nc.Close()
		}
	})
}

// dialer returns a dialer that binds to bind-source-addr.
func (s *server) dialer(timeout time.Duration) net.Dialer {
	d := net.Dialer{Timeout: timeout, KeepAlive: -1}
	if ip := net.ParseIP(s.cfg.Text("bind-source-addr")); ip != nil {
		d.LocalAddr = &net.TCPAddr{IP: ip}
	}
	return d
}

// dialFrom connects to addr. If the source address cannot be bound, because this machine lacks it or it is of the other IP family, dialFrom
// retries without it (anet.c, ANET_CONNECT_BE_BINDING).
func (s *server) dialFrom(dialer net.Dialer, addr string) (*net.TCPConn, error) {
	nc, err := dialer.DialContext(s.ctx, "tcp", addr)
	if dialer.LocalAddr != nil && err != nil && !isConnectError(err) {
		dialer.LocalAddr = nil
		nc, err = dialer.DialContext(s.ctx, "tcp", addr)
	}
	if err != nil {
		return nil, err
	}
	return nc.(*net.TCPConn), nil
}

// isConnectError reports whether a dial failed in connect, rather than in an earlier step such as bind.
func isConnectError(err error) bool {
	if op, ok := errors.AsType[net.Error](err); ok && op.Timeout() {
		return true
	}
	call, ok := errors.AsType[*os.SyscallError](err)
	return ok && call.Syscall == "connect" && !errors.Is(err, syscall.EADDRNOTAVAIL)
}

func (s *server) handleDialed(ev dialed) {
	switch {
	case ev.l.closed && ev.nc != nil:
		ev.nc.Close()
	case ev.l.closed:
	case ev.nc == nil:
		s.linkDown(ev.l, ev.err.Error())
	default:
		s.linkUp(ev.l, ev.nc)
	}
}

// linkUp registers a connected link and starts its reader.
func (s *server) linkUp(l *link, nc *net.TCPConn) {
	out, err := s.newOutbox(nc)
	if err != nil {
		nc.Close()
		s.linkDown(l, err.Error())
		return
	}
	keepAlive(nc, s.cfg.Int("cluster-node-timeout")/1000*2)
	l.out, l.done = out, make(chan struct{}, 1)
	s.links[l.id] = l
	s.step(cluster.LinkUp{Link: l.id, Local: addrOf(nc.LocalAddr()), Peer: addrOf(nc.RemoteAddr())})
	for _, f := range l.early {
		out.write(f)
	}
	l.early, l.earlyBytes = nil, 0
	s.spawn(func() { s.readFrames(l, nc) })
}

// linkDown closes a link and notifies the core.
func (s *server) linkDown(l *link, reason string) {
	if l.closed {
		return
	}
	s.dropLink(l)
	s.step(cluster.LinkDown{Link: l.id, Reason: reason})
}

// closeLink closes a link at the core's request.
func (s *server) closeLink(id cluster.LinkID) {
	if l := s.links[id]; l != nil {
		s.dropLink(l)
	}
}

func (s *server) dropLink(l *link) {
	l.closed = true
	delete(s.links, l.id)
	if l.out != nil {
		l.out.end(true)
	}
}

// sendFrames writes frames. Consecutive frames for one link go out in a single write.
func (s *server) sendFrames(list []cluster.Send) {
	for len(list) > 0 {
		id, n := list[0].Link, 1
		for n < len(list) && list[n].Link == id {
			n++
		}
		row := list[:n]
		list = list[n:]
		l := s.links[id]
		switch {
		case l == nil:
		case l.out == nil:
			for _, f := range row {
				l.early = append(l.early, append([]byte(nil), f.Frame...))
				l.earlyBytes += int64(len(f.Frame))
			}
		case n == 1:
			l.out.write(row[0].Frame)
		default:
			s.joined = s.joined[:0]
			for _, f := range row {
				s.joined = append(s.joined, f.Frame...)
			}
			l.out.write(s.joined)
		}
	}
}

func (s *server) handleFrames(ev frames) {
	s.inputArrived()
	if s.engine.ReplOffset() != s.reportedOffset {
		// The reply to MFSTART must carry the current offset. With the offset of the last tick, a replica would wait for an offset that it
		// has already passed, and the manual failover would time out.
		s.report()
	}
	for _, f := range ev.list {
		if ev.l.closed {
			break
		}
		s.step(cluster.Recv{Link: ev.l.id, Frame: f})
	}
	ev.l.done <- struct{}{}
}

// readFrames is a link's reader goroutine.
func (s *server) readFrames(l *link, nc *net.TCPConn) {
	r := frameReader{}
	for {
		err := r.fill(nc)
		list, bad := r.frames()
		if at := slices.IndexFunc(list, isMeet); at >= 0 && !hasPeer(nc) {
			list, bad, err = list[:at], false, errors.New("the link was reset before its MEET was read")
		}
		if len(list) > 0 && !s.lend(frames{l, list}, l.done) {
			return
		}
		if bad {
			return // the core has closed the link
		}
		if err != nil {
			s.send(linkLost{l, err.Error()})
			return
		}
	}
}

// frameReader splits a stream into frames. Its buffer grows only as bytes arrive, because the length that a frame announces cannot be
// trusted.
type frameReader struct {
	buf        []byte
	start, end int  // bounds of the bytes not yet returned
	filled     bool // the last read filled the buffer
	list       [][]byte
}

// A link's buffer starts at linkBuffer bytes. While reads keep filling it, it grows up to busyLinkBuffer, so that one iteration of the
// event loop handles all the packets that were waiting.
const (
	linkBuffer     = 16 << 10
	busyLinkBuffer = 256 << 10
)

func (r *frameReader) fill(nc net.Conn) error {
	if r.start > 0 {
		r.end = copy(r.buf, r.buf[r.start:r.end])
		r.start = 0
		if r.end == 0 && len(r.buf) > 1<<20 {
			r.buf = nil
		}
	}
	if r.end == len(r.buf) || r.filled && len(r.buf) < busyLinkBuffer {
		// Double under a megabyte, then grow by one, as clusterReadHandler does.
		grown := make([]byte, max(linkBuffer, len(r.buf)+min(len(r.buf), 1<<20)))
		copy(grown, r.buf)
		r.buf = grown
	}
	n, err := nc.Read(r.buf[r.end:])
	r.end += n
	r.filled = r.end == len(r.buf)
	return err
}

// frames returns the complete frames in the buffer, which are valid until the next fill. If the input does not start a valid frame, its
// first eight bytes are returned as the last frame and bad is true; the rest of the stream is then unusable.
func (r *frameReader) frames() (list [][]byte, bad bool) {
	list = r.list[:0]
	for {
		frame, rest, err := bus.CutFrame(r.buf[r.start:r.end])
		if err != nil {
			list = append(list, rest[:bus.PrefixLen])
		}
		if frame == nil {
			r.list = list
			return list, err != nil
		}
		list = append(list, frame)
		r.start += len(frame)
	}
}

func isMeet(frame []byte) bool {
	return len(frame) >= bus.HeaderLen && bus.View(frame).Type() == bus.TypeMeet
}

// hasPeer reports whether the kernel still knows the other end of a connection. Redis takes the address of a new node from there, and
// drops a MEET without one (cluster_legacy.c:nodeIp2String).
func hasPeer(nc *net.TCPConn) (known bool) {
	raw, err := nc.SyscallConn()
	if err != nil {
		return false
	}
	err = raw.Control(func(fd uintptr) {
		_, err := syscall.Getpeername(int(fd))
		known = err == nil
	})
	return known && err == nil
}
