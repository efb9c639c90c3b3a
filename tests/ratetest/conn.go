package ratetest

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// conn is the client's end of a connection. The server has no goroutine, and answers within Write. Its mutex guards all its connections.
type conn struct {
	server *server
	bus    bool

	partial  []byte // the beginning of a command
	replies  bytes.Buffer
	deadline time.Time
	closed   bool
}

func (c *conn) Write(p []byte) (int, error) {
	s := c.server
	defer s.change()()
	if c.closed || s.ended {
		return 0, net.ErrClosed
	}
	if c.bus {
		s.race()
		return len(p), nil
	}
	c.partial = append(c.partial, p...)
	for len(c.partial) > 0 && !s.ended {
		command, size, err := resp.Parse(c.partial)
		if errors.Is(err, resp.ErrIncomplete) {
			break
		}
		if err != nil {
			return 0, err
		}
		c.replies.WriteString(s.answer(command))
		c.partial = c.partial[size:]
	}
	return len(p), nil
}

func (c *conn) Read(p []byte) (int, error) {
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case c.replies.Len() > 0:
			return c.replies.Read(p)
		case s.ended:
			return 0, io.EOF
		case c.deadline.IsZero():
			s.changed.Wait()
		case time.Now().Before(c.deadline):
			timer := time.AfterFunc(time.Until(c.deadline), func() { s.change()() })
			s.changed.Wait()
			timer.Stop()
		default:
			return 0, os.ErrDeadlineExceeded
		}
	}
}

func (c *conn) Close() error {
	defer c.server.change()()
	c.closed = true
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	defer c.server.change()()
	c.deadline = t
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
func (c *conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(netip.AddrPortFrom(host, 1)) }
func (c *conn) RemoteAddr() net.Addr             { return net.TCPAddrFromAddrPort(c.server.Addr()) }
