package execute

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) window(ctx context.Context, op *verb.Window) (Output, error) {
	steps := slices.DeleteFunc(slices.Clone(op.Steps), func(st *verb.Reading) bool { return slices.Contains(c.side.leftOut, st.Step.Line) })
	all := &verb.Send{}
	for _, st := range steps {
		all.Commands = append(all.Commands, verb.Commands(st.Op)...)
	}
	out, err := c.sendCommands(ctx, all)
	c.node.unread = map[*client.Conn]int{c.node.conns[c.Conn]: len(steps)}
	return out, err
}

// inWindow reports whether the step is part of a pipeline, sent by a "window" step, that still has unread replies. The node is then ahead of the
// step, so a broken invariant or a crash could be due to a later command of the pipeline.
func (s *side) inWindow(st *verb.Reading) bool {
	n := s.nodes[st.Actor]
	if n == nil {
		return false
	}
	conn := n.conns[st.Conn]
	return n.unread[conn] > 0 && !conn.Closed()
}

// exchange sends a command and reads its reply, like [node.command]. If a "window" step has already sent the command in its pipeline, exchange only
// reads the reply.
func (c *call) exchange(ctx context.Context, args, fields []string) (Output, error) {
	conn := c.node.conns[c.Conn]
	if c.node.unread[conn] == 0 || conn.Closed() {
		return c.node.command(ctx, c.Conn, args, fields)
	}
	c.node.unread[conn]--
	return c.node.answer(ctx, conn, args, fields)
}
