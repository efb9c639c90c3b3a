//go:build slow

package migrationtest

import (
	"bytes"
	"context"
	"net"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/node/asm"
)

// gateway is a relay at the client port that a node announces. It can stall a migration at a [gate].
type gateway struct {
	*relay.Net

	mu       sync.Mutex
	gates    []*gate
	channels int // how many connections of a migration there were since the gates were set
}

// gate is a position in the byte stream of a migration.
type gate struct {
	channel  asm.Channel
	toSource bool
	before   string // the first bytes that are held back
	opened   chan struct{}
}

func newGateway(t testing.TB) *gateway {
	g := &gateway{}
	g.Net = relay.New(relay.Config{Stream: true, Wrap: func(c net.Conn) net.Conn {
		ctx, stop := context.WithCancel(context.Background())
		return &gatedConn{Conn: c, gateway: g, closed: ctx.Done(), stop: stop}
	}})
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	})
	return g
}

// set opens the current gates and installs new ones.
func (g *gateway) set(gates ...*gate) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, old := range g.gates {
		old.open()
	}
	for _, n := range gates {
		n.opened = make(chan struct{})
	}
	g.gates, g.channels = gates, 0
}

func (gt *gate) isOpen() bool {
	select {
	case <-gt.opened:
		return true
	default:
		return false
	}
}

func (gt *gate) open() {
	if !gt.isOpen() {
		close(gt.opened)
	}
}

// gatedConn is the connection of a dialer, which in a migration is the destination. Bytes held at a gate still arrive after their sender
// has died, as they would on a network.
type gatedConn struct {
	net.Conn
	gateway *gateway
	closed  <-chan struct{}
	stop    func()

	begun            bool // the dialer has spoken; the relay writes nothing before that
	toSource, toDest stream
}

// stream is one direction of a connection.
type stream struct {
	gates []*gate
	held  []byte
}

// takeGates gives a connection of a migration the gates of its channel.
func (c *gatedConn) takeGates(first []byte) {
	if !bytes.HasPrefix(first, []byte(auth+"$19\r\ninternal connection\r\n")) {
		return
	}
	g := c.gateway
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, gt := range g.gates {
		switch {
		case int(gt.channel) != g.channels:
		case gt.toSource:
			c.toSource.gates = append(c.toSource.gates, gt)
		default:
			c.toDest.gates = append(c.toDest.gates, gt)
		}
	}
	g.channels++
}

func (c *gatedConn) Read(p []byte) (int, error) {
	for s := &c.toSource; ; {
		free, opened := s.free()
		if free > 0 {
			n := copy(p, s.held[:free])
			s.held = s.held[n:]
			return n, nil
		}
		if opened != nil {
			if err := c.await(opened); err != nil {
				return 0, err
			}
			continue
		}
		n, err := c.Conn.Read(p)
		if err != nil {
			return 0, err
		}
		if !c.begun {
			c.begun = true
			c.takeGates(p[:n])
		}
		s.held = append(s.held, p[:n]...)
	}
}

func (c *gatedConn) Write(p []byte) (int, error) {
	s := &c.toDest
	s.held = append(s.held, p...)
	for {
		free, opened := s.free()
		if _, err := c.Conn.Write(s.held[:free]); err != nil {
			return 0, err
		}
		s.held = s.held[free:]
		if opened == nil {
			return len(p), nil
		}
		if err := c.await(opened); err != nil {
			return 0, err
		}
	}
}

func (c *gatedConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

func (c *gatedConn) await(opened <-chan struct{}) error {
	select {
	case <-opened:
		return nil
	case <-c.closed:
		return net.ErrClosed
	}
}

// free returns how many of the held bytes may pass. opened is nil unless a gate holds the rest; it may also wait for more bytes.
func (s *stream) free() (n int, opened <-chan struct{}) {
	n = len(s.held)
	for _, gt := range s.gates {
		if at, complete := find(s.held, gt.before); at < n && !gt.isOpen() {
			n, opened = at, nil
			if complete {
				opened = gt.opened
			}
		}
	}
	return n, opened
}

// find is where a text begins in what came, and whether all of it is there; the length of what came if there is nothing of it.
func find(came []byte, text string) (at int, complete bool) {
	if at = bytes.Index(came, []byte(text)); at >= 0 {
		return at, true
	}
	for at = max(0, len(came)-len(text)+1); at < len(came); at++ {
		if bytes.HasPrefix([]byte(text), came[at:]) {
			break
		}
	}
	return at, false
}
