package execute

import (
	"cmp"
	"context"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// A server that never releases a lock may still answer PING, while every write times out. This file detects that state, and reports it as one hang.

// mustServeWrites reports whether the node must be able to serve writes now: the case expects a reply to the command, and has no step, such as CLIENT
// PAUSE, that lets a healthy node delay writes.
func (c *call) mustServeWrites() bool {
	return c.side.underTest() && c.Step.Original() != nil && c.awaitsReply() && c.mustAnswer() && !c.side.traits.PausesWrites()
}

// checkWrites returns a hang if a new connection gets no reply to a write that changes nothing. It also tries a key that begins with each of keys,
// because the node may redirect the write to the harness's own key.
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
