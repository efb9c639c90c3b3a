package command

import (
	"cmp"
	"strconv"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// timeCmd answers with a time that stands still in a script, until that is slow (networking.c:processEventsWhileBlocked).
func timeCmd(e *Engine, c *client.Conn) {
	now := e.clock.NowMicros
	if r := e.lua.running; r != nil {
		now = cmp.Or(r.watch.attended, now)
	}
	c.Array(2)
	c.Text(strconv.FormatInt(now/1e6, 10))
	c.Text(strconv.FormatInt(now%1e6, 10))
}

// lolwut replies with the version only. Redis also draws random art.
func lolwut(_ *Engine, c *client.Conn) {
	if len(c.Argv) >= 3 && table.IsOption(c.Argv[1], "version") {
		if _, ok := c.IntArg(c.Argv[2]); !ok {
			return
		}
	}
	c.Verbatim([]byte("Redis ver. " + compat.Version + "\n"))
}

// publish mirrors pubsub.c:pubsubPublishMessageAndPropagateToCluster.
func (e *Engine) publish(c *client.Conn, shard bool) {
	ch, msg := c.Argv[1], c.Argv[2]
	if !e.env.Standalone && !bus.FitsPublish(len(ch), len(msg)) {
		c.Err("ERR Publish message is too large for cluster propagation")
		return
	}
	n := e.pubsub.Deliver(ch, msg, shard)
	if e.env.Standalone {
		e.propagation.ToReplicasOnly(c.Argv)
	} else {
		e.request(cluster.Publish{Channel: ch, Message: msg, Shard: shard})
	}
	c.Int(int64(n))
}
