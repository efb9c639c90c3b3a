package execute

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func (c *call) listen() (Output, error) { return ok, c.puppet.Listen() }

func (c *call) acceptClient(ctx context.Context, op *verb.Accept) (Output, error) {
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	nc, err := patiently(ctx, c, &end, c.puppet.accept)
	if errors.Is(err, context.DeadlineExceeded) {
		return status(verb.Nothing), nil
	}
	if err != nil {
		return Output{}, err
	}
	c.puppet.conns[c.Conn].Close()
	c.puppet.conns[c.Conn] = newConn(ctx, nc, c.side.trace)
	return ok, nil
}

func (a *actor) accept(ctx context.Context, d time.Duration) (net.Conn, error) {
	ctx, cancel := clock.WithTimeout(ctx, d)
	defer cancel()
	return a.Accept(ctx)
}

// client returns the connection that the step uses, which a puppet has accepted on its client port.
func (c *call) client() (*client.Conn, error) {
	if cn := c.puppet.conns[c.Conn]; cn != nil {
		return cn, nil
	}
	return nil, fmt.Errorf("%s/%s: no connection of that name was accepted", c.Actor, c.Conn)
}

func (c *call) clientRecv(ctx context.Context, op *verb.ClientRecv) (Output, error) {
	with, err := c.expand(op.With)
	if err != nil {
		return Output{}, err
	}
	cn, err := c.client()
	if err != nil {
		return Output{}, err
	}
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	out := Output{Kind: "recv"}
	for got := 0; got < op.Count; {
		v, err := patiently(ctx, c, &end, cn.ReadRequest)
		if client.IsTimeout(err) && ctx.Err() != nil { // the read was canceled, so it proves nothing
			return out, ctx.Err()
		}
		if err != nil {
			return endOfInput(out, err)
		}
		if hasWord(v, with) {
			out.Lines = append(out.Lines, valueLines(v, nil)...)
			got++
		}
	}
	return out, nil
}

// endOfInput appends to an answer the reason why nothing more was read.
func endOfInput(out Output, err error) (Output, error) {
	var malformed *resp.FormatError
	switch {
	case errors.Is(err, client.ErrClosed):
		out.Lines = append(out.Lines, verb.Closed)
	case client.IsTimeout(err):
		out.Lines = append(out.Lines, verb.Nothing)
	case errors.As(err, &malformed):
		out.Lines = append(out.Lines, "malformed: "+malformed.Error())
	default:
		return out, err
	}
	return out, nil
}

func (c *call) clientSend(op *verb.ClientSend) (Output, error) {
	b, err := c.encode(&op.Send)
	if err != nil {
		return Output{}, err
	}
	return c.writeToNode(b)
}

func (c *call) clientAnswer(op *verb.ClientAnswer) (Output, error) {
	text, err := op.Line(c.side.names)
	if err != nil {
		return Output{}, err
	}
	if text != "" {
		text += "\r"
	}
	return c.writeToNode([]byte(text + "\n"))
}

// writeToNode writes b to the step's connection, which a puppet has accepted from a node.
func (c *call) writeToNode(b []byte) (Output, error) {
	cn, err := c.client()
	if err != nil {
		return Output{}, err
	}
	if err := cn.Write(b); err != nil {
		return endOfInput(Output{Kind: "send"}, err)
	}
	return ok, nil
}

func (c *call) clientClose(op *verb.ClientClose) (Output, error) {
	cn, err := c.client()
	if err == nil {
		hangUp(cn, op.Reset)
	}
	return ok, err
}

// close stops the puppet and closes the connections to its client port.
func (a *actor) close() {
	for _, cn := range a.conns {
		cn.Close()
	}
	a.closeHeartbeats()
	_ = a.Puppet.Close() // the case is over, so an error no longer matters
}
