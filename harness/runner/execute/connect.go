package execute

import (
	"context"
	"errors"
	"net/netip"
	"syscall"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) connect(ctx context.Context, op *verb.Connect) (Output, error) {
	addr := c.node.listening().Addr()
	port, err := c.expand(op.Port)
	if err == nil && port != "" {
		addr, err = netip.ParseAddrPort(addr.Addr().String() + ":" + port)
	}
	if err != nil {
		return Output{}, err
	}
	nc, err := client.Open(op.TLS.Apply(ctx), addr, replyTimeout)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return status("refused"), nil
	}
	if err != nil {
		return Output{}, c.node.explain(ctx, err)
	}
	c.node.conns[c.Conn].Close()
	c.node.conns[c.Conn] = newConn(ctx, c.node.injected.Client(nc), c.node.trace)
	return ok, nil
}
