package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
)

// shutdownState is the progress of SHUTDOWN.
type shutdownState struct {
	pending *pendingShutdown // nil unless a shutdown has been requested
	done    bool             // the driver must exit
}

// pendingShutdown waits until the replicas have caught up.
type pendingShutdown struct {
	how      []string // the options of SHUTDOWN
	deadline clock.Mono
}

// shutdown mirrors db.c:shutdownCommand.
func shutdown(e *Engine, c *client.Conn) {
	var how []string
	for _, a := range c.Argv[1:] {
		w := table.Option(a)
		if !slices.Contains([]string{"nosave", "save", "now", "force", "abort"}, w) {
			c.SyntaxError()
			return
		}
		how = append(how, w)
	}
	has := func(w string) bool { return slices.Contains(how, w) }
	switch {
	case has("abort") && slices.ContainsFunc(how, func(w string) bool { return w != "abort" }), has("save") && has("nosave"):
		c.SyntaxError()
	case has("abort") && e.shutdown.pending == nil:
		c.Err("ERR No shutdown in progress.")
	case has("abort"):
		e.env.Logf(cluster.LevelNotice, "Shutdown manually aborted.")
		e.cancelShutdown()
		c.OK()
	case !has("now") && c.Has(client.DenyBlocking):
		c.Err("ERR SHUTDOWN without NOW or ABORT isn't allowed for DENY BLOCKING client")
	case !has("nosave") && e.lua.running != nil:
		c.Err(e.busyText())
	case c.Has(client.DenyBlocking):
		if e.Shutdown(how...); !e.shutdown.done {
			c.Err(notEnded)
		}
	default:
		e.blocking.block(c, &client.Wait{Shutdown: true})
		e.Shutdown(how...)
	}
}

const notEnded = "ERR Errors trying to SHUTDOWN. Check logs."

// Shutdown shuts the node down; how holds the options of SHUTDOWN. Without NOW, it pauses writes and waits up to shutdown-timeout for the
// replicas to catch up. Mirrors server.c:prepareForShutdown.
func (e *Engine) Shutdown(how ...string) {
	if e.shutdown.pending != nil {
		if slices.Contains(how, "now") && !e.shutdown.done {
			e.shutdown.pending.how = how
			e.finishShutdown()
		}
		return
	}
	e.env.Logf(cluster.LevelNotice, "User requested shutdown...")
	e.cancelMigration("server shutdown")
	e.propagation.Commit()
	e.shutdown.pending = &pendingShutdown{how: how, deadline: e.clock.Mono}
	timeout := e.settings.ShutdownTimeout
	if slices.Contains(how, "now") || timeout == 0 || e.downstream.Lagging() == 0 {
		e.finishShutdown()
		return
	}
	e.shutdown.pending.deadline = e.clock.Mono.Add(timeout * 1000)
	e.requestAcks()
	e.keepExpired()
	e.env.Logf(cluster.LevelNotice, "Waiting for replicas before shutting down.")
}

// shutdownIfReady finishes a pending shutdown once the replicas have caught up or the deadline has passed.
func (e *Engine) shutdownIfReady() {
	if e.shutdown.pending != nil && !e.shutdown.done && (e.downstream.Lagging() == 0 || e.clock.Mono >= e.shutdown.pending.deadline) {
		e.finishShutdown()
	}
}

// finishShutdown does the final save. If that fails, the node stays up unless FORCE was given. Mirrors server.c:finishShutdown.
func (e *Engine) finishShutdown() {
	how := e.shutdown.pending.how
	for _, c := range e.downstream.Replicas {
		if r := c.Repl; r.Acked != e.downstream.Backlog.Offset {
			e.env.Logf(cluster.LevelNotice, "Lagging replica %s reported offset %d behind master, lag=%d, state=%s.",
				c.Peer, e.downstream.Backlog.Offset-r.Acked, e.clock.Mono.Sub(r.LastAck)/1000, r.State)
		}
	}
	if n := len(e.downstream.Replicas); n > 0 {
		e.env.Logf(cluster.LevelNotice, "%d of %d replicas are in sync when shutting down.", n-e.downstream.Lagging(), n)
	}
	force := slices.Contains(how, "force")
	initial := !force && e.persistence.rewrites.running && e.propagation.AOF && e.host.LogState().Initial
	if initial {
		e.env.Logf(cluster.LevelWarning, "Writing initial AOF, can't exit.")
	}
	if initial || e.persistence.finalSave(slices.Contains(how, "save"), slices.Contains(how, "nosave")) != nil && !force {
		e.env.Logf(cluster.LevelWarning, "Errors trying to shut down the server. Check the logs for more information.")
		e.cancelShutdown()
		return
	}
	e.shutdown.done = true
}

// cancelShutdown mirrors server.c:cancelShutdown.
func (e *Engine) cancelShutdown() {
	e.shutdown.pending = nil
	e.keepExpired()
	for _, c := range slices.Clone(e.clients.All) {
		if c.Wait != nil && c.Wait.Shutdown {
			e.unblock(c, func(c *client.Conn) { c.Err(notEnded) })
		}
	}
}

// ShuttingDown reports whether SHUTDOWN was accepted.
func (e *Engine) ShuttingDown() bool { return e.shutdown.done }
