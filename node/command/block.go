package command

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// blocked says what a client waits for.
type blocked struct {
	keys      []string   // something to take from one of these; nil: not for a key
	kind      store.Kind // of what is to come at a key
	until     int64      // ms, 0: for ever
	orGone    bool       // also wait for the keys to be gone: XREADGROUP
	wake      int64      // when to look again although nothing came, ms; 0: never
	postponed uint64     // CLIENT PAUSE: the command has not run yet; the how manieth it is to wait so, 0: another wait
	argv      [][]byte   // of the postponed or blocking command, own memory
	write     bool
	acks      *acks // WAIT and WAITAOF
	ends      bool  // SHUTDOWN
	timeout   func(c *Client)
}

// pause is CLIENT PAUSE and the pause of a manual failover.
type pause struct {
	until     int64 // of CLIENT PAUSE, ms
	writeOnly bool
	failover  int64 // until when writes wait for a manual failover, ms
}

// paused reports whether a command has to wait now.
func (e *Engine) paused(mayReplicate bool) bool {
	p := &e.pause
	return e.now < p.until && (!p.writeOnly || mayReplicate) || (e.steady < p.failover || e.moves.paused || e.ending != nil) && mayReplicate
}

// postpone keeps the current command until the pause ends.
func (e *Engine) postpone(c *Client) {
	e.postponed++
	c.blocked = &blocked{postponed: e.postponed, argv: cloneArgs(c.argv)}
	e.waits[c] = true
}

// block suspends the client on keys.
func (e *Engine) block(c *Client, b *blocked) {
	b.argv = cloneArgs(c.argv)
	b.write = c.cmd.Has(table.Write)
	c.blocked = b
	e.waits[c] = true
	for i, k := range b.keys {
		if !slices.Contains(b.keys[:i], k) {
			e.waiting[k] = append(e.waiting[k], c)
		}
	}
}

// release takes the client out of what it waits for.
func (e *Engine) release(c *Client) *blocked {
	b := c.blocked
	c.blocked = nil
	delete(e.waits, c)
	for _, k := range b.keys {
		w := e.waiting[k]
		if i := slices.Index(w, c); i >= 0 {
			w = slices.Delete(w, i, i+1)
		}
		if len(w) == 0 {
			delete(e.waiting, k)
		} else {
			e.waiting[k] = w
		}
	}
	return b
}

// unblock ends the wait with an answer. Mirrors blocked.c:unblockClientOnTimeout and unblockClientOnError.
func (e *Engine) unblock(c *Client, answer func(c *Client)) {
	b := e.release(c)
	start := len(c.Out)
	answer(c)
	failed := c.Out[start] == '-'
	if b.acks != nil { // Redis counts a failed WAIT twice (replication.c:unblockClientWaitingReplicas)
		e.called(c, false)
	}
	if failed || len(b.keys) > 0 {
		e.called(c, failed)
	}
	if failed {
		e.countError(c.Out[start:])
	}
	e.finish(c, start)
	e.proceed(c)
}

// proceed sends the reply that ended a wait, which counts as activity, and lets the client run its next command.
func (e *Engine) proceed(c *Client) {
	c.lastActive = e.now
	e.touch(c)
	e.ready = append(e.ready, c)
}

// serveWaiting lets those that wait for what was added in this turn run their commands again, the longest waiting first.
// Mirrors blocked.c:handleClientsBlockedOnKeys.
func (e *Engine) serveWaiting() {
	for len(e.pushed) > 0 {
		k := e.pushed[0]
		e.pushed = e.pushed[1:]
		for _, c := range slices.Clone(e.waiting[k]) {
			if b := c.blocked; b != nil && (b.orGone || holds(e.DB.Peek([]byte(k), e.now), b.kind)) {
				e.again(c)
			}
		}
	}
}

func holds(o *store.Object, kind store.Kind) bool { return o != nil && o.Kind == kind }

// again runs the command of a client that waits once more, from its first check on. If it blocks once more, its time is over when it
// was to be. Mirrors blocked.c:unblockClientOnKey.
func (e *Engine) again(c *Client) {
	b := e.release(c)
	if c.Closing() { // killed earlier in this turn
		return
	}
	c.argv = b.argv
	e.repeats = b.postponed == 0
	e.run(c)
	e.repeats = false
	switch {
	case c.blocked == nil:
		e.proceed(c)
	case c.blocked.postponed == 0 && b.postponed == 0:
		c.blocked.until = b.until
	}
}

// disconnectBlocked ends every wait, but those for the end of a pause, with an error and the
// connection with it: this node follows another master now. Mirrors
// blocked.c:disconnectAllBlockedClients.
func (e *Engine) disconnectBlocked() {
	for _, c := range slices.Clone(e.clients) {
		if b := c.blocked; b != nil && b.postponed == 0 {
			e.unblock(c, func(c *Client) {
				c.err("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)")
			})
			c.flags |= closing
		}
	}
}

// Tick does what depends on time alone: expiry, timeouts of blocked clients, the
// end of pauses, and the redirection of clients that wait for a slot which is no
// longer served. The driver calls it at least every 100 ms.
func (e *Engine) Tick() {
	if e.debugging.noCron {
		e.tendBlocked()
		return
	}
	e.sample()
	e.endHot()
	e.maybeSave()
	e.tendReplicas()
	e.maybeEnd()
	e.DB.ExpireNames(e.now)
	if !e.noExpire {
		e.expireDue()
		e.serveWaiting() // XREADGROUP fails once its stream has expired
	}
	e.tendBlocked()
	if t := e.Config.Int("timeout"); t > 0 {
		for _, c := range slices.Clone(e.clients) {
			listens := c.subscriptions() > 0 || c.Replica() || c.has(isMaster|takesSlots) || slices.Contains(e.monitors, c)
			if c.blocked == nil && !listens && e.now-c.lastActive > t*1000 {
				c.flags |= closeNow
				e.touch(c)
			}
		}
	}
}

// tendBlocked ends what clients have waited for long enough.
func (e *Engine) tendBlocked() {
	var clients []*Client
	if len(e.waits) > 0 {
		clients = slices.Clone(e.clients)
	}
	for _, c := range clients {
		b := c.blocked
		switch {
		case b == nil, b.postponed > 0:
		case b.until != 0 && e.now >= b.until:
			e.unblock(c, b.timeout)
		case b.wake != 0 && e.now > b.wake:
			e.again(c)
		case len(b.keys) > 0:
			e.redirectBlocked(c)
		}
	}
	e.resumeAll(clients)
}

// resumeAll runs postponed commands in the order in which they came (networking.c:unblockPostponedClients).
func (e *Engine) resumeAll(clients []*Client) {
	clients = slices.DeleteFunc(clients, func(c *Client) bool { return c.blocked == nil || c.blocked.postponed == 0 })
	slices.SortFunc(clients, func(a, b *Client) int { return cmp.Compare(a.blocked.postponed, b.blocked.postponed) })
	for _, c := range clients {
		if c.blocked != nil && c.blocked.postponed > 0 { // what one runs may end another
			e.resume(c)
		}
	}
}

// resume runs a postponed command if the pause is over.
func (e *Engine) resume(c *Client) {
	cmd := c.cmd
	mayReplicate := e.flagsOf(cmd, c.blocked.argv)&(table.Write|table.MayReplicate) != 0 ||
		cmd == cmdExec && c.queueFlags&(table.Write|table.MayReplicate) != 0
	if e.paused(mayReplicate) {
		return
	}
	e.again(c)
	e.serveWaiting()
}

// redirectBlocked mirrors cluster.c:clusterRedirectBlockedClientIfNeeded.
func (e *Engine) redirectBlocked(c *Client) {
	b := c.blocked
	r := e.Cluster.RouteBlocked(cluster.BlockedQuery{
		Slot:     int(slot.Of([]byte(b.keys[0]))),
		ReadOnly: c.has(readOnly),
		Write:    b.write,
	})
	if r.Kind != cluster.RouteServe {
		e.drift(e.Cluster.RedirectDrift(r))
		e.unblock(c, func(c *Client) { c.err(r.Error()) })
	}
}

// NextWake is when Tick should be called at the latest, in ms; 0: no hurry.
func (e *Engine) NextWake() int64 {
	next := e.systemTime(e.moves.NextWake())
	earlier := func(t int64) {
		if t != 0 && (next == 0 || t < next) {
			next = t
		}
	}
	for c := range e.waits {
		if b := c.blocked; b.postponed > 0 {
			earlier(max(e.pause.until, e.pause.failover+e.step/1000))
		} else {
			earlier(b.until)
			if b.wake != 0 {
				earlier(b.wake + 1)
			}
		}
	}
	if next == 0 {
		return 0
	}
	return next - e.step/1000
}
