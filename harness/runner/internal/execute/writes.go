package execute

import (
	"cmp"
	"context"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
)

// A server that never releases a lock may still answer PING, while every write waits for its time limit. This file names that as one hang.

// mustServeWrites reports whether the case has a reply to the command, and nothing that lets a healthy node delay writes.
func (c *call) mustServeWrites() bool {
	return c.side.underTest() && c.Step.Original() != nil && c.awaitsReply() && c.mustAnswer() && !c.side.traits.PausesWrites()
}

// checkWrites returns a hang if a new connection gets no reply to a write that changes nothing. It tries the slots of some keys too, in
// case the node redirects its own.
func (n *node) checkWrites(ctx context.Context, keys ...string) error {
	conn, err := n.dialUntraced(ctx)
	if err != nil {
		return n.explain(ctx, nil)
	}
	defer conn.Close()
	for _, prefix := range append([]string{""}, keys...) {
		if _, err := conn.Do("DEL", prefix+client.CheckKey); client.IsTimeout(err) && ctx.Err() == nil {
			hang := verdict.Fault{Kind: verdict.FaultHang, Node: n.name, Detail: failure.WritesHang, Timing: true}
			return cmp.Or(n.ping(ctx), error(&faultError{hang}))
		}
	}
	return nil
}
