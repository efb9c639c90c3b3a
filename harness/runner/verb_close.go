package runner

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/client"
)

// reset reads the option how= of the verbs that close a connection.
func (r *reader) reset() bool {
	how, given := r.text("how")
	if given && how != "reset" {
		r.fail("how=%s: want how=reset", how)
	}
	return given
}

// closeConn is the op of close on a node.
type closeConn struct{ reset bool }

var verbCloseConn = &Verb{
	Name: "close", Where: OnNode, Usage: "NODE[/CONN] close [how=reset]", fixed: 1,
	Doc: "Closes a client's connection, with `how=reset` by a TCP reset. The next step that names it opens a new one. " +
		"Between `pause` and `resume`, the node finds the connection gone before it has read what was sent.",
	read: func(r *reader) Op {
		r.options("how")
		r.end()
		return &closeConn{r.reset()}
	},
}

func (op *closeConn) run(_ context.Context, c *call) (output, error) {
	conn := c.node.conns[c.Conn]
	if conn == nil {
		return output{}, fmt.Errorf("%s: nothing to close: no step has used this connection", c.Step.Actor)
	}
	hangUp(conn, op.reset)
	return ok, nil
}

func hangUp(conn *client.Conn, reset bool) {
	if reset {
		conn.Reset()
	} else {
		conn.Close()
	}
}

// CloseLink is the op of close on a puppet.
type CloseLink struct {
	Link  word
	reset bool
}

var verbClose = &Verb{
	Name: "close", Where: OnPuppet,
	Usage: "PUPPET close [link=NAME] [how=reset]",
	Doc: "Closes a link from the puppet's end, with `how=reset` by a TCP reset. " +
		"Between `pause` and `resume`, the node finds the link gone before it has read what was sent.",
	read: func(r *reader) Op {
		r.options("link", "how")
		return &CloseLink{r.opts["link"], r.reset()}
	},
	fixed: 1,
}

func (op *CloseLink) run(ctx context.Context, c *call) (output, error) {
	link, err := c.link(ctx, op.Link)
	if err != nil {
		return output{}, err
	}
	if op.reset {
		return linkAnswer(c.puppet.ResetLink(link))
	}
	return linkAnswer(c.puppet.CloseLink(link))
}
