package virtual

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// The source ports of clients do not overlap with the servers' ports.
const (
	firstSourcePort = 30000
	sourcePorts     = 10000
)

// clients has the connections of a world.
type clients struct {
	poller poller
	// open is by id, and dialed is the last id.
	open   map[int]*Conn
	dialed int
	// sending has the connections with bytes that did not fit into their sockets.
	sending []*Conn
	buffer  [64 << 10]byte
}

// Conn is a client's connection. None of its methods lets a server run.
type Conn struct {
	world         *World
	id, fd        int
	receive       func([]byte)
	accept        func() // is set for a listener
	unsent        []byte
	muted, closed bool
}

// Dial connects to a server. Whenever the world runs, receive gets what has arrived, which it must not keep. It gets nil once the server has
// closed the connection.
func (w *World) Dial(addr netip.AddrPort, receive func([]byte)) (*Conn, error) {
	id := w.clients.dialed + 1
	source := fmt.Sprintf("%d/%d", firstSourcePort+id%sourcePorts, id)
	fd, err := connect(w.socketName(source), w.socketName(strconv.Itoa(int(w.portBehind(addr)))))
	if err != nil {
		return nil, err
	}
	return w.adopt(fd, receive), nil
}

// adopt makes a connection of a socket.
func (w *World) adopt(fd int, receive func([]byte)) *Conn {
	w.clients.dialed++
	c := &Conn{world: w, id: w.clients.dialed, fd: fd, receive: receive, muted: true}
	w.clients.open[c.id] = c
	w.activity++
	w.unread = true
	c.Mute(false)
	return c
}

// Send writes bytes. Those that do not fit into the socket follow as the server reads.
func (c *Conn) Send(p []byte) {
	if c.closed {
		return
	}
	wasFlushed := c.Flushed()
	c.unsent = append(c.unsent, p...)
	if wasFlushed && !c.flush() {
		c.world.clients.sending = append(c.world.clients.sending, c)
	}
}

// Flushed reports whether all that was sent is in the socket, or never will be.
func (c *Conn) Flushed() bool { return len(c.unsent) == 0 }

func (c *Conn) flush() (done bool) {
	if c.Flushed() {
		return true
	}
	switch n, err := unix.Write(c.fd, c.unsent); {
	case err == nil:
		c.unsent = c.unsent[n:]
		c.world.activity++
	case !errors.Is(err, unix.EAGAIN): // the next read notices that the server is gone
		c.unsent = nil
	}
	return c.Flushed()
}

// Mute stops or resumes reading.
func (c *Conn) Mute(on bool) {
	if c.closed || c.muted == on {
		return
	}
	c.muted, c.world.unread = on, true
	if err := c.world.clients.poller.watch(c.fd, c.id, !on); err != nil {
		c.world.fail(err)
	}
}

// Close may be called more than once.
func (c *Conn) Close() {
	if c.closed {
		return
	}
	c.Mute(true)
	// A process that another goroutine is starting holds a copy of the socket for a moment. It must not matter to the server when that
	// copy closes, so the socket is shut down and emptied first.
	_ = unix.Shutdown(c.fd, unix.SHUT_RDWR) // it fails only if the server is gone
	for n := 1; n > 0; {
		n, _ = unix.Read(c.fd, c.world.clients.buffer[:])
	}
	unix.Close(c.fd)
	c.closed, c.unsent = true, nil
	delete(c.world.clients.open, c.id)
	c.world.activity++
}

// readableAtOnce is the most connections that the poller reports in one call.
const readableAtOnce = 256

// serveClients moves all the bytes that can be moved, in the order in which the connections were opened.
func (w *World) serveClients() {
	w.clients.sending = slices.DeleteFunc(w.clients.sending, (*Conn).flush)
	for w.unread = true; w.unread; { // a connection that is accepted may have bytes already
		ids, err := w.clients.poller.readable()
		if err != nil {
			w.fail(err)
		}
		w.unread = len(ids) == readableAtOnce
		slices.Sort(ids)
		for _, id := range ids {
			w.activity++
			if c := w.clients.open[id]; c.accept != nil {
				c.accept()
			} else {
				c.readAll()
			}
		}
	}
}

func (c *Conn) readAll() {
	for buffer := c.world.clients.buffer[:]; !c.closed; {
		switch n, err := unix.Read(c.fd, buffer); {
		case n > 0:
			c.receive(buffer[:n])
		case errors.Is(err, unix.EAGAIN):
			return
		default:
			c.Close()
			c.receive(nil)
			return
		}
	}
}
