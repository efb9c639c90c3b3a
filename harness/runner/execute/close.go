package execute

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) closeConn(op *verb.CloseConn) (Output, error) {
	conn := c.node.conns[c.Conn]
	if conn == nil {
		return Output{}, fmt.Errorf("%s: nothing to close: no step has used this connection", c.Step.Actor)
	}
	hangUp(conn, op.Reset)
	return ok, nil
}

func hangUp(conn *client.Conn, reset bool) {
	if reset {
		conn.Reset()
	} else {
		conn.Close()
	}
}

func (c *call) closeLink(ctx context.Context, op *verb.CloseLink) (Output, error) {
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return Output{}, err
	}
	if op.Reset {
		return linkAnswer(c.puppet.ResetLink(link))
	}
	return linkAnswer(c.puppet.CloseLink(link))
}
