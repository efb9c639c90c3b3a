package command

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// blocking indexes the blocked clients.
type blocking struct {
	*env.Env
	blocked map[*client.Conn]bool
	// byKey holds the clients that wait for each key, in order of arrival.
	byKey map[string][]*client.Conn
	// readyKeys are served when the running command ends.
	readyKeys []string
	// postponed counts all commands ever postponed by a pause.
	postponed uint64
}

// pause holds the deadlines of CLIENT PAUSE and of the write pause of a manual failover. Zero means that there is no pause.
type pause struct {
	until     clock.Real
	writeOnly bool
	failover  clock.Mono
	// lifted is set if a pause ended early. The postponed commands then run before the event loop sleeps.
	lifted bool
}

// paused reports whether a command has to wait now.
func (e *Engine) paused(mayReplicate bool) bool {
	p := &e.pause
	return e.clock.Now < p.until && (!p.writeOnly || mayReplicate) || (e.clock.Mono < p.failover || e.migration.paused || e.shutdown.pending != nil) && mayReplicate
}

// unblock ends a client's wait with the reply that answer writes. Mirrors blocked.c:unblockClientOnTimeout and unblockClientOnError.
func (e *Engine) unblock(c *client.Conn, answer func(c *client.Conn)) {
	b := e.blocking.release(c)
	start := len(c.Out)
	answer(c)
	failed := c.Out[start] == '-'
	if b.Acks != nil { // Redis counts a failed WAIT twice (replication.c:unblockClientWaitingReplicas)
		e.stats.CountCall(c, false)
	}
	if failed || len(b.Keys) > 0 {
		e.stats.CountCall(c, failed)
	}
	if failed {
		e.stats.CountError(c.Out[start:])
	}
	e.finish(c, start)
	e.proceed(c)
}

// proceed sends the reply that ended a wait, which counts as activity, and lets the client run its next command.
func (e *Engine) proceed(c *client.Conn) {
	c.LastActive = e.clock.Now
	e.clients.Touch(c)
	e.clients.Unblocked = append(e.clients.Unblocked, c)
}

// serveReady reruns the commands of clients blocked on keys that became ready, longest waiting first. Mirrors
// blocked.c:handleClientsBlockedOnKeys.
func (e *Engine) serveReady() {
	for len(e.blocking.readyKeys) > 0 {
		k := e.blocking.readyKeys[0]
		e.blocking.readyKeys = e.blocking.readyKeys[1:]
		for _, c := range slices.Clone(e.blocking.byKey[k]) {
			if b := c.Wait; b != nil && (b.OrDeleted || holds(e.DB.Peek([]byte(k), e.clock.Now.Ms()), b.Kind)) {
				e.rerun(c)
			}
		}
	}
}

func holds(o *store.Object, kind store.Kind) bool { return o != nil && o.Kind == kind }

// rerun runs a blocked client's command again, including all checks. If it blocks again, it keeps its original deadline. Mirrors
// blocked.c:unblockClientOnKey.
func (e *Engine) rerun(c *client.Conn) {
	b := e.blocking.release(c)
	if c.Closing() { // killed earlier in this event loop iteration
		return
	}
	c.Argv = b.Argv
	e.clients.Resumed = b.Postponed == 0
	e.run(c)
	e.clients.Resumed = false
	switch {
	case c.Wait == nil:
		e.proceed(c)
	case c.Wait.Postponed == 0 && b.Postponed == 0:
		c.Wait.Deadline = b.Deadline
	}
}

// disconnectBlocked unblocks all blocked clients with an error and closes them, because the node has a new master. Clients postponed by a
// pause are left alone. Mirrors blocked.c:disconnectAllBlockedClients.
func (e *Engine) disconnectBlocked() {
	for _, c := range slices.Clone(e.clients.All) {
		if b := c.Wait; b != nil && b.Postponed == 0 {
			e.unblock(c, func(c *client.Conn) {
				c.Err("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)")
			})
			c.Flags |= client.CloseAfterReply
		}
	}
}

// checkBlocked times out, retries or redirects blocked clients, and resumes postponed ones.
func (e *Engine) checkBlocked() {
	var clients []*client.Conn
	if len(e.blocking.blocked) > 0 {
		clients = slices.Clone(e.clients.All)
	}
	for _, c := range clients {
		b := c.Wait
		switch {
		case b == nil, b.Postponed > 0:
		case b.Deadline != 0 && e.clock.Now >= b.Deadline:
			e.unblock(c, b.OnTimeout)
		case b.Retry != 0 && e.clock.Now > b.Retry:
			e.rerun(c)
		case len(b.Keys) > 0:
			e.redirectBlocked(c)
		}
	}
	e.resumeAll(clients)
}

// resumeAll runs postponed commands in arrival order (networking.c:unblockPostponedClients).
func (e *Engine) resumeAll(clients []*client.Conn) {
	clients = slices.DeleteFunc(clients, func(c *client.Conn) bool { return c.Wait == nil || c.Wait.Postponed == 0 })
	slices.SortFunc(clients, func(a, b *client.Conn) int { return cmp.Compare(a.Wait.Postponed, b.Wait.Postponed) })
	for _, c := range clients {
		if c.Wait != nil && c.Wait.Postponed > 0 { // an earlier command may have unblocked this client
			e.resume(c)
		}
	}
}

// resume runs a postponed command if the pause is over.
func (e *Engine) resume(c *client.Conn) {
	cmd := c.Cmd
	mayReplicate := e.scripts.CommandFlags(cmd, c.Wait.Argv)&(table.Write|table.MayReplicate) != 0 ||
		cmd == cmdExec && c.QueueFlags&(table.Write|table.MayReplicate) != 0
	if e.paused(mayReplicate) {
		return
	}
	e.rerun(c)
	e.serveReady()
}

// redirectBlocked mirrors cluster.c:clusterRedirectBlockedClientIfNeeded.
func (e *Engine) redirectBlocked(c *client.Conn) {
	b := c.Wait
	r := e.Cluster.RouteBlocked(cluster.BlockedQuery{
		Slot:     int(slot.Of([]byte(b.Keys[0]))),
		ReadOnly: c.Has(client.ReadOnly),
		Write:    b.Write,
	})
	if r.Kind != cluster.RouteServe {
		e.drift(e.Cluster.RedirectDrift(r))
		e.unblock(c, func(c *client.Conn) { c.Err(r.Error()) })
	}
}

// NextWake returns the latest time for the next Tick, in monotonic ms, or 0 if there is no deadline.
func (e *Engine) NextWake() int64 {
	next := e.clock.ToReal(clock.Mono(e.migration.NextWake()))
	earlier := func(t clock.Real) {
		if t != 0 && (next == 0 || t < next) {
			next = t
		}
	}
	for c := range e.blocking.blocked {
		if b := c.Wait; b.Postponed > 0 {
			earlier(max(e.pause.until, e.clock.ToReal(e.pause.failover)))
		} else {
			earlier(b.Deadline)
			if b.Retry != 0 {
				earlier(b.Retry + 1)
			}
		}
	}
	if next == 0 {
		return 0
	}
	return e.clock.ToMono(next).Ms()
}

// postpone keeps the current command until the pause ends.
func (bl *blocking) postpone(c *client.Conn) {
	bl.postponed++
	c.Wait = &client.Wait{Postponed: bl.postponed, Argv: client.CloneArgs(c.Argv)}
	bl.blocked[c] = true
}

// block suspends the client on keys.
func (bl *blocking) block(c *client.Conn, b *client.Wait) {
	b.Argv = client.CloneArgs(c.Argv)
	b.Write = c.Cmd.Has(table.Write)
	c.Wait = b
	bl.blocked[c] = true
	for i, k := range b.Keys {
		if !slices.Contains(b.Keys[:i], k) {
			bl.byKey[k] = append(bl.byKey[k], c)
		}
	}
}

// release unblocks the client and returns what it was waiting for.
func (bl *blocking) release(c *client.Conn) *client.Wait {
	b := c.Wait
	c.Wait = nil
	delete(bl.blocked, c)
	for _, k := range b.Keys {
		if w := client.Without(bl.byKey[k], c); len(w) == 0 {
			delete(bl.byKey, k)
		} else {
			bl.byKey[k] = w
		}
	}
	return b
}

// namesPeriod is how often idempotent IDs are expired, in ms. Mirrors server.c:serverCron.
const namesPeriod = 1000

// Tick does the periodic work: it expires keys, times out blocked clients, ends pauses, and redirects clients blocked on a slot that is no
// longer served. The driver calls it at least every 100 ms.
func (e *Engine) Tick() {
	if e.debug.noCron {
		e.checkBlocked()
		return
	}
	e.stats.Sample()
	e.stats.ExpireHotkeys()
	e.persistence.cron()
	e.downstream.Cron(e.clock.Mono >= e.pause.failover && e.shutdown.pending == nil)
	e.shutdownIfReady()
	if e.clock.Mono >= e.namesDue {
		e.DB.ExpireNames(e.clock.Now.Ms())
		e.namesDue = e.clock.Mono.Add(namesPeriod)
	}
	if !e.debug.noActiveExpire {
		e.expireDue()
		e.serveReady() // XREADGROUP fails once its stream has expired
	}
	e.checkBlocked()
	if t := e.settings.Timeout; t > 0 {
		for _, c := range slices.Clone(e.clients.All) {
			listens := c.Subscriptions() > 0 || c.CountsAsReplica() || c.Has(client.Master|client.Importer)
			if c.Wait == nil && !listens && e.clock.Now.Sub(c.LastActive) > t*1000 {
				e.clients.Close(c)
			}
		}
	}
}
