package command

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// route asks the cluster where a command must run. For EXEC it uses the keys of all queued commands. Mirrors the call of
// cluster.c:getNodeByQuery in server.c:processCommand, with the keys from preprocessCommand: CROSSSLOT within one command takes precedence
// over an unassigned slot.
func (e *Engine) route(c *client.Conn, cmd *table.Command, flags table.Flag, keys []table.Key) cluster.Route {
	q := cluster.Query{
		Present:  func(key []byte) bool { return e.DB.Peek(key, e.clock.Now.Ms()) != nil },
		Asking:   c.Has(client.Asking) || cmd.Has(table.Asking),
		ReadOnly: c.Has(client.ReadOnly),
		Nested:   cmd == cmdExec || c.Has(client.InScript),
	}
	refs := c.RouteKeys[:0]
	if cmd == cmdExec {
		if !c.Has(client.InMulti) {
			return cluster.Route{}
		}
		q.ExecWrite = c.QueueFlags&table.Write != 0
		for i := range c.Queued {
			qc := &c.Queued[i]
			if qc.Cmd.ShardChannels() && !q.ShardPubSub {
				q.ShardPubSub, q.ShardFrom = true, len(refs)
			}
			for _, k := range qc.Keys {
				refs = append(refs, qc.Argv[k.Pos])
			}
		}
	} else {
		q.Write = flags&table.Write != 0
		q.Migrate = cmd == cmdMigrate
		q.ShardPubSub = cmd.ShardChannels()
		for _, k := range keys {
			refs = append(refs, c.Argv[k.Pos])
		}
	}
	q.Keys = refs
	c.RouteKeys = refs[:0]
	r := e.Cluster.Route(q)
	if cmd == cmdExec {
		c.Slot = r.Slot // the statistics count the request, even if the transaction does not run
	}
	if r.Kind != cluster.RouteServe {
		e.drift(e.Cluster.RedirectDrift(r))
	}
	return r
}

// drift reports a sign that routing has gone wrong, unless d is zero.
func (e *Engine) drift(d cluster.Drift) {
	if d != "" && e.onDrift != nil {
		e.onDrift(e.clock.Mono.Ms(), d)
	}
}
