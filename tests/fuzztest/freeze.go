package fuzztest

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/oracle"
)

// Freezer freezes one node, once, for just longer than an engine waits for a reply.
//
//	var f fuzztest.Freezer
//	target, ctx := f.Build(driver), transport.WithDialer(ctx, f.Dial)
//	f.Arm("MEET")
type Freezer struct {
	nodes   sync.Map // oracle.Node by client address
	trigger atomic.Pointer[string]
}

// Build returns a driver whose nodes may freeze.
func (f *Freezer) Build(d oracle.Driver) oracle.Driver {
	return StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		spec.Shared = false // only a process of its own can be paused
		n, err := d.Start(ctx, spec)
		if err == nil {
			f.nodes.Store(n.Addr(), n)
		}
		return n, err
	})
}

// Arm freezes the next node that is sent a request with this text. It recovers when the reply has timed out.
func (f *Freezer) Arm(trigger string) { f.trigger.Store(&trigger) }

// Dial is the transport.Dialer through which the freezer sees the requests.
func (f *Freezer) Dial(addr netip.AddrPort) (net.Conn, error) {
	c, err := net.DialTCP("tcp4", nil, net.TCPAddrFromAddrPort(addr))
	if err != nil {
		return nil, err
	}
	if n, ours := f.nodes.Load(addr); ours && !hasEnded(n.(oracle.Node)) { // the reference may get the port of a node that has ended
		return &freezingConn{TCPConn: c, freezer: f, node: n.(oracle.Node)}, nil
	}
	return c, nil
}

func hasEnded(n oracle.Node) bool {
	select {
	case <-n.Done():
		return true
	default:
		return false
	}
}

type freezingConn struct {
	*net.TCPConn
	freezer *Freezer
	node    oracle.Node
	froze   atomic.Bool
}

func (c *freezingConn) Write(b []byte) (int, error) {
	trigger := c.freezer.trigger.Load()
	if trigger != nil && bytes.Contains(b, []byte(*trigger)) && c.freezer.trigger.CompareAndSwap(trigger, nil) {
		if err := c.node.Pause(); err != nil {
			return 0, err
		}
		c.froze.Store(true)
	}
	return c.TCPConn.Write(b)
}

func (c *freezingConn) Read(b []byte) (int, error) {
	n, err := c.TCPConn.Read(b)
	if os.IsTimeout(err) && c.froze.Swap(false) {
		err = errors.Join(err, c.node.Resume())
	}
	return n, err
}
