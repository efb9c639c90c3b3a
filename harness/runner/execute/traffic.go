package execute

import (
	"cmp"
	"context"
	"errors"
	"net/netip"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) traffic(ctx context.Context, op *verb.Traffic) (Output, error) {
	n := c.node
	if running := n.stopTraffic != nil; running == (op.Key != "") {
		return Output{}, errors.New("traffic: a node has one client at most, which must be started before it is stopped")
	}
	if op.Key == "" {
		err := n.stopTraffic()
		n.stopTraffic = nil
		if errors.Is(err, ErrLostWrite) {
			return ok, cmp.Or[error](n.explain(ctx, nil), n.broken("%v", err))
		}
		if err != nil && ctx.Err() == nil {
			return status(err.Error()), n.explain(ctx, nil)
		}
		return ok, ctx.Err()
	}
	nodes := map[netip.AddrPort]node{} // copies, because later steps change the nodes
	for _, other := range c.side.nodes {
		nodes[other.listening().Addr()] = *other
	}
	dial := func(ctx context.Context, at netip.AddrPort) (*client.Conn, error) {
		if other, known := nodes[at]; known {
			return other.dialUntraced(ctx)
		}
		return nil, nil
	}
	n.stopTraffic = (&TrafficClient{Key: op.Key, First: n.listening().Addr(), Dial: dial}).Start(ctx)
	return ok, nil
}
