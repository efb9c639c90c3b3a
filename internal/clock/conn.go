package clock

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// socket is what slotdiff uses of a [net.TCPConn].
type socket interface {
	net.Conn
	syscall.Conn
	CloseWrite() error
	SetLinger(seconds int) error
}

// Conn returns a connection whose deadlines move later by each standstill. Anything but a TCP connection is returned as it is.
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
		if n > 0 || !c.read.cameEarly(err) {
			return n, err
		}
	}
}

func (c *conn) Write(p []byte) (written int, _ error) {
	for {
		n, err := c.socket.Write(p[written:])
		written += n
		if !c.write.cameEarly(err) {
			return written, err
		}
	}
}

func (c *conn) SetDeadline(t time.Time) error      { return errors.Join(c.read.set(t), c.write.set(t)) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.read.set(t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.write.set(t) }

// ioDeadline is the deadline of one direction of a socket.
type ioDeadline struct {
	apply func(time.Time) error

	mu  sync.Mutex
	end Deadline
}

func (d *ioDeadline) set(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.end = At(t)
	return d.apply(t)
}

// cameEarly reports whether err is a timeout that a standstill has caused. It then gives the socket the time that is left.
func (d *ioDeadline) cameEarly(err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return !d.end.Passed() && d.apply(d.end.Time()) == nil
}
