package server

import (
	"errors"
	"io"
	"net"
	"time"
)

// stream is a client connection as the event loop uses it. No method blocks.
//
// There are two implementations. On Linux, a node that has the process to itself polls its sockets ([socket]), so that a command costs no
// goroutine switch. Otherwise each client has a reader goroutine ([clientReader]), so that a process can hold many nodes.
type stream interface {
	// Read returns errWouldBlock if no data is available.
	io.Reader
	// write queues a copy of b. Errors surface at Read.
	write(b []byte)
	// writeOwned is like write, but may keep b, which the caller must then not reuse.
	writeOwned(b []byte) (kept bool)
	// queued returns the number of bytes waiting to be written.
	queued() int64
	// end closes the connection after the pending output, or immediately if now is true.
	end(now bool)
	// borrow lends the connection to a goroutine for writing, until giveBack is called. The event loop writes nothing meanwhile.
	borrow() (nc net.Conn, giveBack func(), err error)
}

var errWouldBlock = errors.New("no data available")

// clientReader is a client connection that has a reader goroutine.
type clientReader struct {
	*outbox
	unread []byte        // received, and not yet consumed by the event loop
	done   chan struct{} // signaled when the event loop has consumed everything
}

// clientData is the event that bytes have arrived from a client.
type clientData struct {
	c *conn
	e *clientReader
	b []byte
}

// Bounds of a clientReader's buffer, in bytes.
const (
	minReadBuffer = 16 << 10
	maxReadBuffer = 256 << 10
)

func (e *clientReader) Read(p []byte) (int, error) {
	if len(e.unread) == 0 {
		return 0, errWouldBlock
	}
	n := copy(p, e.unread)
	e.unread = e.unread[n:]
	return n, nil
}

func (e *clientReader) writeOwned(b []byte) (kept bool) {
	e.write(b)
	return false
}

func (e *clientReader) borrow() (net.Conn, func(), error) { return e.nc, func() {}, nil }

func (e *clientReader) readLoop(s *server, c *conn) {
	b := make([]byte, minReadBuffer)
	for {
		n, err := e.nc.Read(b)
		if n > 0 && !s.lend(clientData{c, e, b[:n]}, e.done) {
			return
		}
		if err != nil {
			s.send(clientClosed{c})
			return
		}
		if n == len(b) && n < maxReadBuffer {
			b = make([]byte, 2*n)
		}
	}
}

func (s *server) handleClientData(ev clientData) {
	ev.e.unread = ev.b
	for len(ev.e.unread) > 0 && !ev.c.dropped && !ev.c.client.Closing() {
		s.readClient(ev.c)
	}
	ev.e.unread = nil
	ev.e.done <- struct{}{}
}

// replTimeout returns repl-timeout in real time.
func (s *server) replTimeout() time.Duration {
	return s.clock.realDuration(s.cfg.Int("repl-timeout") * 1e6)
}
