package clock

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// socket is what slotdiff uses of a [net.TCPConn].
type socket interface {
	net.Conn
	syscall.Conn
	CloseWrite() error
	SetLinger(seconds int) error
}

// longestPoll is the longest deadline of a socket that only polls, and is no limit on the server.
const longestPoll = 100 * time.Millisecond

// OnPeer returns the deadline that is d of the own time of the server at the other end of a connection.
func OnPeer(c net.Conn, d time.Duration) Deadline {
	peer, isTCP := c.RemoteAddr().(*net.TCPAddr)
	if !isTCP || d <= longestPoll {
		return In(d)
	}
	return meterAt(peer.AddrPort()).In(d)
}

// OnPeerUntil is [OnPeer] for a real time, as a [net.Conn] is given one. The zero time gives the zero deadline.
func OnPeerUntil(c net.Conn, t time.Time) Deadline {
	if t.IsZero() {
		return Deadline{}
	}
	return OnPeer(c, time.Until(t))
}

// Conn returns a connection whose deadlines count its peer's own time. Anything but a TCP connection is returned as it is.
func Conn(c net.Conn) net.Conn {
	s, ok := c.(socket)
	if !ok {
		return c
	}
	return &conn{socket: s, read: ioDeadline{apply: s.SetReadDeadline}, write: ioDeadline{apply: s.SetWriteDeadline}}
}

type conn struct {
	socket
	read, write ioDeadline
}

func (c *conn) Read(p []byte) (int, error) {
	for {
		n, err := c.socket.Read(p)
		if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		if c.read.moves() {
			continue
		}
		if n := c.readLate(p); n > 0 {
			return n, nil
		}
		return 0, err
	}
}

// readLate reads what has arrived, without waiting, and only once for each deadline. Go refuses a read after its deadline even if the bytes came in
// time, and only slotdiff was late.
func (c *conn) readLate(p []byte) (n int) {
	if !c.read.takeLastRead() {
		return 0
	}
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _ = unix.Read(int(fd), p) }) // the socket does not block, and the next read reports its end
	}
	return n
}

func (c *conn) Write(p []byte) (written int, _ error) {
	for {
		n, err := c.socket.Write(p[written:])
		written += n
		if !errors.Is(err, os.ErrDeadlineExceeded) || !c.write.moves() {
			return written, err
		}
	}
}

func (c *conn) SetDeadline(t time.Time) error {
	end := OnPeerUntil(c, t)
	return errors.Join(c.read.set(end, t), c.write.set(end, t))
}

func (c *conn) SetReadDeadline(t time.Time) error  { return c.read.set(OnPeerUntil(c, t), t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.write.set(OnPeerUntil(c, t), t) }

// ioDeadline is the deadline of one direction of a socket.
type ioDeadline struct {
	apply func(time.Time) error

	mu  sync.Mutex
	end Deadline
	// hasLastRead is set until [conn.readLate] has read. A deadline in the past cancels a read, and allows none.
	hasLastRead bool
}

// set sets the deadline, which is at the real time t unless it moves.
func (d *ioDeadline) set(end Deadline, t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.end = end
	d.hasLastRead = end.length > 0
	return d.apply(t)
}

// moves is called after a timeout, and reports whether time is left all the same. It then gives the socket that time.
func (d *ioDeadline) moves() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	left := d.end.Left()
	return left > 0 && d.apply(time.Now().Add(left)) == nil
}

func (d *ioDeadline) takeLastRead() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	had := d.hasLastRead
	d.hasLastRead = false
	return had
}
