package execute

import (
	"context"
	"errors"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) handover(ctx context.Context, op *verb.Handover) (Output, error) {
	to, err := c.side.node(op.To)
	if err != nil {
		return Output{}, err
	}
	member := func(n *node) *topology.Node {
		return &topology.Node{Name: n.name, ID: c.side.names.CurrentID(n.name), Addr: n.listening().Addr()}
	}
	err = topology.Commands{Login: c.side.login}.Migrate(ctx, member(c.node), member(to), op.Slot)
	if refusal, refused := errors.AsType[*topology.Error](err); refused {
		return status(refusal.Error()), nil
	}
	if err != nil {
		return Output{}, c.node.explain(ctx, err)
	}
	return ok, nil
}
