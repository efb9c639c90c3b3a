package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
)

func init() { register(map[string]handler{"shutdown": shutdown}) }

// shutdown mirrors db.c:shutdownCommand.
func shutdown(e *Engine, c *Client) {
	var how []string
	for _, a := range c.argv[1:] {
		w := table.Option(a)
		if !slices.Contains([]string{"nosave", "save", "now", "force", "abort"}, w) {
			c.syntax()
			return
		}
		how = append(how, w)
	}
	has := func(w string) bool { return slices.Contains(how, w) }
	switch {
	case has("abort") && slices.ContainsFunc(how, func(w string) bool { return w != "abort" }), has("save") && has("nosave"):
		c.syntax()
	case has("abort") && e.ending == nil:
		c.err("ERR No shutdown in progress.")
	case has("abort"):
		e.logf(cluster.LevelNotice, "Shutdown manually aborted.")
		e.stayUp()
		c.ok()
	case !has("now") && c.has(denyBlocking):
		c.err("ERR SHUTDOWN without NOW or ABORT isn't allowed for DENY BLOCKING client")
	case !has("nosave") && e.script != nil:
		c.err(e.busyText())
	case c.has(denyBlocking):
		if e.Shutdown(how...); !e.shutdown {
			c.err(notEnded)
		}
	default:
		e.block(c, &blocked{ends: true})
		e.Shutdown(how...)
	}
}

const notEnded = "ERR Errors trying to SHUTDOWN. Check logs."

// ending is an end of the node that waits until the replicas have everything.
type ending struct {
	how   []string
	until int64 // of the steady time, in ms
}

// Shutdown ends the node, with the words of SHUTDOWN. Unless NOW is among them, writes wait and replicas get all that there was, for
// shutdown-timeout at most. Mirrors server.c:prepareForShutdown.
func (e *Engine) Shutdown(how ...string) {
	if e.ending != nil {
		if slices.Contains(how, "now") && !e.shutdown {
			e.ending.how = how
			e.endNow()
		}
		return
	}
	e.logf(cluster.LevelNotice, "User requested shutdown...")
	e.cancelMoves("server shutdown")
	e.commit()
	e.ending = &ending{how: how, until: e.steady}
	timeout := e.Config.Int("shutdown-timeout")
	if slices.Contains(how, "now") || timeout == 0 || e.lagging() == 0 {
		e.endNow()
		return
	}
	e.ending.until += timeout * 1000
	e.askReplicas()
	e.keepExpired()
	e.logf(cluster.LevelNotice, "Waiting for replicas before shutting down.")
}

// lagging is how many replicas do not have everything.
func (e *Engine) lagging() (n int) {
	for _, c := range e.replicas {
		n += b2i(c.replica.acked != e.history.Offset)
	}
	return n
}

// maybeEnd ends the node if that was only waiting for the replicas.
func (e *Engine) maybeEnd() {
	if e.ending != nil && !e.shutdown && (e.lagging() == 0 || e.steady >= e.ending.until) {
		e.endNow()
	}
}

// endNow saves what is to be saved. If that fails the node stays up, unless it is forced. Mirrors server.c:finishShutdown.
func (e *Engine) endNow() {
	how := e.ending.how
	for _, c := range e.replicas {
		if r := c.replica; r.acked != e.history.Offset {
			e.logf(cluster.LevelNotice, "Lagging replica %s reported offset %d behind master, lag=%d, state=%s.",
				c.Peer, e.history.Offset-r.acked, (e.steady-r.heard)/1000, r.state)
		}
	}
	if n := len(e.replicas); n > 0 {
		e.logf(cluster.LevelNotice, "%d of %d replicas are in sync when shutting down.", n-e.lagging(), n)
	}
	force := slices.Contains(how, "force")
	initial := !force && e.rewrites.running && e.journal.log && e.host.LogState().Initial
	if initial {
		e.logf(cluster.LevelWarning, "Writing initial AOF, can't exit.")
	}
	if initial || e.FinalSave(slices.Contains(how, "save"), slices.Contains(how, "nosave")) != nil && !force {
		e.logf(cluster.LevelWarning, "Errors trying to shut down the server. Check the logs for more information.")
		e.stayUp()
		return
	}
	e.shutdown = true
}

// stayUp gives up a shutdown. Mirrors server.c:cancelShutdown.
func (e *Engine) stayUp() {
	e.ending = nil
	e.keepExpired()
	for _, c := range slices.Clone(e.clients) {
		if c.blocked != nil && c.blocked.ends {
			e.unblock(c, func(c *Client) { c.err(notEnded) })
		}
	}
}
