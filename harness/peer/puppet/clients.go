package puppet

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// Listen opens the puppet's announced client port, to which nodes connect for replication and migration. Until then they are refused.
func (p *Puppet) Listen() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.closed:
		return p.errorf("", "%w", net.ErrClosed)
	case p.clients != nil:
		return p.errorf("", "its client port is open already")
	}
	l, err := resources.Noted(net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(p.Addr())))
	if err != nil {
		return p.errorf("", "%w", err)
	}
	p.clients = l
	return nil
}

// Accept waits for the next connection to the client port. The caller closes it.
func (p *Puppet) Accept(ctx context.Context) (net.Conn, error) {
	p.mu.Lock()
	c := p.clients
	p.mu.Unlock()
	if c == nil {
		return nil, p.errorf("", "nothing listens on its client port; add the step `%s listen` first", p.cfg.Name)
	}
	deadline, _ := ctx.Deadline()
	if err := c.SetDeadline(deadline); err != nil {
		return nil, p.errorf("", "%w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	nc, err := resources.Noted(c.Accept())
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, context.DeadlineExceeded
	}
	if err != nil {
		return nil, err
	}
	return p.cfg.TLS.Server(clock.Conn(nc)), nil
}
