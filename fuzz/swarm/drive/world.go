package drive

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// world is all that differs between real time (world_real.go) and virtual time (world_virtual.go), besides the clock and the dialer in the
// cluster's context.
type world interface {
	// start starts a node's server, and fills in the node.
	start(n *node, spec oracle.NodeSpec) error
	// open connects a client, which gets all that arrives through [conn.receive].
	open(c *conn) (socket, error)
	// await waits until a client has no open request. It returns false if the limit comes first.
	await(c *conn, limit time.Duration) bool
	// deliver waits until the node has seen a client's step, which keeps the steps in order. answersNext is set if the connection's next reply proves
	// the delivery.
	deliver(r *run, c *conn, s *trace.Step, answersNext bool)
}

// control acts on a node's process.
type control interface {
	Kill() error
	Restart(context.Context) error
	Pause() error
	Resume() error
}

// socket is a client's end of a connection. No method blocks.
type socket interface {
	// Send writes bytes, and Flushed reports whether all have reached the kernel.
	Send([]byte)
	Flushed() bool
	// Mute stops or resumes reading.
	Mute(on bool)
	Close()
}

func (c *cluster) now() time.Time { return clock.Now(c.ctx) }

func (c *cluster) sleep(d time.Duration) { clock.Sleep(c.ctx, d) }
