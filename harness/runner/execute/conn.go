package execute

import (
	"context"
	"fmt"
	"net"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// newConn returns a client connection whose traffic is traced.
func newConn(ctx context.Context, nc net.Conn, t *trace) *client.Conn {
	return client.New(traced{nc, t}, slowdown.Limit(ctx, replyTimeout))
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
	c, err := client.Dial(ctx, n.listening().Addr(), replyTimeout)
	if err != nil {
		return nil, err
	}
	c.Serial = n.missing&client.NoPipelines != 0
	return c, n.logIn(c)
}

// logIn authenticates a new connection if the case has a login, and closes it if that fails.
func (n *node) logIn(c *client.Conn) error {
	if n.login == nil {
		return nil
	}
	if _, err := c.Text("AUTH", n.login[0], n.login[1]); err != nil {
		c.Close()
		return fmt.Errorf("node %s: AUTH: %w", n.name, err)
	}
	return nil
}
