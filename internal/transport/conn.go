package transport

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// ErrHandshake marks a peer that does not speak TLS, or whose certificate is missing or not trusted. A peer that ends the handshake itself
// has merely closed the connection.
var ErrHandshake = errors.New("TLS handshake failed")

// handshakeError is an [ErrHandshake]. It is also a net.ErrClosed, because that is the state of the connection.
type handshakeError struct{ cause error }

func (e handshakeError) Error() string   { return ErrHandshake.Error() + ": " + e.cause.Error() }
func (e handshakeError) Unwrap() []error { return []error{ErrHandshake, net.ErrClosed} }

const (
	// patience is how long after the connection was made a write waits for the handshake. Later writes are queued.
	patience = 500 * time.Millisecond
	// maxQueued limits the queued bytes, as the buffer of a socket does.
	maxQueued = 64 << 10
	// linger is how long a closed connection waits for the handshake that lets it send its queue.
	linger = 5 * time.Second
	// notifyTime is how long Close tries to send close_notify to a peer that does not read.
	notifyTime = 50 * time.Millisecond
)

// conn is a TLS connection that behaves as a TCP connection does toward a peer that is paused or busy: writes succeed and are delivered
// later, and a deadline that passes does no harm. With a tls.Conn alone, the first would block and the second would end the handshake.
type conn struct {
	net.Conn // the socket
	tls      *tls.Conn
	made     time.Time
	// ready is set, under mu, once the handshake has ended and the queue has been written. Only then do deadlines reach the socket.
	ready atomic.Bool
	err   error // of the handshake; constant once ready is set

	mu              sync.Mutex
	changed         chan struct{} // closed and replaced at every change before ready is set
	queue           [][]byte
	queued          int // bytes
	readBy, writeBy clock.Deadline
	closed          bool
	resets          bool // Close sends a TCP reset and nothing else
}

func newConn(socket net.Conn, t *tls.Conn) *conn {
	c := &conn{Conn: socket, tls: t, made: time.Now(), changed: make(chan struct{})}
	go c.handshake()
	return c
}

func (c *conn) handshake() {
	err := c.tls.Handshake()
	if err != nil && !endedByPeer(err) && !errors.Is(err, net.ErrClosed) {
		err = handshakeError{err}
		c.Conn.Close()
	}
	c.mu.Lock()
	for err == nil && len(c.queue) > 0 {
		next := c.queue[0]
		c.queue = c.queue[1:]
		c.mu.Unlock()
		_, failed := c.tls.Write(next)
		c.mu.Lock()
		if failed != nil { // the next read or write reports it
			c.queue = nil
		}
	}
	_ = c.Conn.SetReadDeadline(c.readBy.Time()) // these fail only on a closed socket
	_ = c.Conn.SetWriteDeadline(c.writeBy.Time())
	c.err = err
	c.ready.Store(true)
	c.wake()
	closed := c.closed
	c.mu.Unlock()
	if closed {
		_ = c.end()
	}
}

// endedByPeer reports whether the peer has closed the connection, with or without an alert.
func endedByPeer(err error) bool {
	return isOp(err, "remote error") || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// isOp distinguishes the alerts: crypto/tls calls one that it has sent a local error, and one that it has received a remote error.
func isOp(err error, name string) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == name
}

// wake wakes the callers of await. c.mu is held.
func (c *conn) wake() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// await waits for a change, or until a time if that is not zero. c.mu is held, and released meanwhile.
func (c *conn) await(until time.Time) {
	changed := c.changed
	c.mu.Unlock()
	defer c.mu.Lock()
	var timeout <-chan time.Time
	if !until.IsZero() {
		timeout = time.After(time.Until(until))
	}
	select {
	case <-changed:
	case <-timeout:
	}
}

// interrupted returns why an operation with this deadline may not wait any longer, or nil. c.mu is held.
func (c *conn) interrupted(deadline clock.Deadline) error {
	switch {
	case c.closed:
		return net.ErrClosed
	case !deadline.IsZero() && deadline.Passed():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// awaitReady waits for the handshake until the deadline, which is one of c's.
func (c *conn) awaitReady(deadline *clock.Deadline) error {
	if !c.ready.Load() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for !c.ready.Load() {
			if err := c.interrupted(*deadline); err != nil {
				return err
			}
			c.await(deadline.Time())
		}
	}
	return c.err
}

func (c *conn) Read(p []byte) (n int, err error) {
	if err = c.awaitReady(&c.readBy); err == nil {
		n, err = c.tls.Read(p)
	}
	// A record that cannot be decrypted ends the stream too. Redis sends one when it closes a connection to which its child has written.
	if err != nil && (endedByPeer(err) || isOp(err, "local error")) && !errors.Is(err, syscall.ECONNRESET) {
		err = io.EOF
	}
	return n, err
}

func (c *conn) Write(p []byte) (n int, err error) {
	if !c.ready.Load() && c.enqueue(p) {
		return len(p), nil
	}
	if err = c.awaitReady(&c.writeBy); err == nil {
		n, err = c.tls.Write(p)
	}
	if err != nil && endedByPeer(err) {
		err = syscall.EPIPE
	}
	return n, err
}

// enqueue keeps p for later if the handshake takes long, and reports whether it did. It waits first, so that a write to a peer that is
// running has left when it returns.
func (c *conn) enqueue(p []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	until := c.made.Add(patience)
	if by := c.writeBy.Time(); !by.IsZero() && by.Before(until) {
		until = by
	}
	for end := clock.OnPeerUntil(c, until); !c.ready.Load() && c.interrupted(end) == nil; {
		c.await(end.Time())
	}
	if c.ready.Load() || c.closed || c.queued+len(p) > maxQueued {
		return false
	}
	c.queue, c.queued = append(c.queue, bytes.Clone(p)), c.queued+len(p)
	return true
}

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *conn) SetReadDeadline(t time.Time) error {
	return c.setDeadline(&c.readBy, t, c.Conn.SetReadDeadline)
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	return c.setDeadline(&c.writeBy, t, c.Conn.SetWriteDeadline)
}

func (c *conn) setDeadline(field *clock.Deadline, t time.Time, set func(time.Time) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ready.Load() && c.err == nil {
		return set(t)
	}
	*field = clock.OnPeerUntil(c, t)
	c.wake()
	return nil
}

// SetLinger is that of the socket, which must be a TCP connection.
func (c *conn) SetLinger(seconds int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resets = seconds == 0
	return c.Conn.(interface{ SetLinger(int) error }).SetLinger(seconds)
}

// CloseWrite notifies the peer that nothing more will be sent.
func (c *conn) CloseWrite() error {
	if err := c.awaitReady(&c.writeBy); err != nil {
		return err
	}
	return c.tls.CloseWrite()
}

func (c *conn) Close() error {
	c.mu.Lock()
	again, ready, resets, queued := c.closed, c.ready.Load(), c.resets, c.queued
	c.closed = true
	c.wake()
	c.mu.Unlock()
	switch {
	case again:
		return net.ErrClosed
	case resets || !ready && queued == 0:
		return c.Conn.Close()
	case ready:
		return c.end()
	}
	time.AfterFunc(linger, func() { c.Conn.Close() }) // handshake ends the connection sooner if it can
	return nil
}

// end sends close_notify and closes the socket.
func (c *conn) end() error {
	defer time.AfterFunc(notifyTime, func() { c.Conn.Close() }).Stop()
	return c.tls.Close()
}
