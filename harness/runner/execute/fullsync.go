package execute

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/fullsync"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) download(ctx context.Context, op *verb.Download) (Output, error) {
	conn, err := c.node.conn(ctx, c.Conn)
	if err != nil {
		return Output{}, err
	}
	read := func(ctx context.Context, d time.Duration) ([]byte, error) {
		return conn.ReadRaw(ctx, d, func(b []byte) int {
			_, n := fullsync.Next(b)
			return n
		})
	}
	out := Output{Kind: "download"}
	end, restore := c.allow(ctx, op.Within)
	defer restore()
	for got := 0; got < op.Count; {
		b, err := patiently(ctx, c, &end, read)
		if err != nil {
			return c.node.noReply(ctx, out, err)
		}
		m, _ := fullsync.Next(b)
		if m.IsKeepalive() && !op.Keepalives {
			continue
		}
		got++
		c.side.names.SetSync(c.node.name, m.ReplID, m.Channel)
		out.ErrorReply = out.ErrorReply || b[0] == '-'
		out.Lines = append(out.Lines, m.Lines(op.Version)...)
	}
	return out, nil
}
