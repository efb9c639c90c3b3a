package runner

import (
	"context"
	"net"

	"github.com/slotdiff/slotdiff/harness/client"
)

// newConn returns a client connection whose traffic is traced.
func newConn(nc net.Conn, t *trace) *client.Conn {
	return client.New(traced{nc, t}, replyTimeout)
}

// traced is a connection whose bytes are kept as evidence.
type traced struct {
	net.Conn
	trace *trace
}

// NetConn returns the underlying connection.
func (c traced) NetConn() net.Conn { return c.Conn }

func (c traced) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.trace.frame(c.RemoteAddr().String(), c.LocalAddr().String(), false, p[:n])
	return n, err
}

func (c traced) Write(p []byte) (int, error) {
	c.trace.frame(c.LocalAddr().String(), c.RemoteAddr().String(), false, p)
	return c.Conn.Write(p)
}

// dialUntraced opens a connection for the harness's own checks.
func (n *node) dialUntraced(ctx context.Context) (*client.Conn, error) {
	return client.Dial(ctx, n.listening().Addr(), replyTimeout)
}
