package command

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/repl"
)

// handover is a FAILOVER in progress. Writes are paused until a replica has caught up and agreed to become the master.
type handover struct {
	target   *masterLink // nil: the first replica to catch up
	deadline int64       // steady time in ms, 0: none
	force    bool        // switch at the deadline instead of giving up
}

// century stands in for an unlimited time, in ms, without overflowing a sum.
const century = 100 * 365 * 24 * 3600 * 1000

// failover mirrors replication.c:failoverCommand.
func failover(e *Engine, c *Client) {
	abort := len(c.argv) == 2 && table.IsOption(c.argv[1], "abort")
	switch {
	case abort && e.handover == nil:
		c.err("ERR No failover in progress.")
	case abort:
		e.abortHandover("Failover manually aborted")
		c.ok()
	default:
		if h, ok := e.parseHandover(c); ok {
			e.startHandover(c, &h)
		}
	}
}

func (e *Engine) parseHandover(c *Client) (h handover, ok bool) {
	for args := c.argv[1:]; len(args) > 0; {
		switch option := table.Option(args[0]); {
		case option == "timeout" && len(args) > 1 && h.deadline == 0:
			ms, ok := c.intArg(args[1])
			if !ok {
				return h, false
			}
			if ms <= 0 {
				c.err("ERR FAILOVER timeout must be greater than 0")
				return h, false
			}
			h.deadline, args = e.steady+min(ms, century), args[2:]
		case option == "to" && len(args) > 2 && h.target == nil:
			port, ok := c.intArg(args[2])
			if !ok {
				return h, false
			}
			h.target, args = &masterLink{cString(args[1]), int(port)}, args[3:]
		case option == "force" && !h.force:
			h.force, args = true, args[1:]
		default:
			c.syntax()
			return h, false
		}
	}
	return h, true
}

// accepts reports whether a replica may become the master.
func (h *handover) accepts(c *Client) bool {
	host, port := c.replicaAddr()
	return h.target == nil || strings.EqualFold(host, h.target.host) && port == h.target.port
}

func (e *Engine) startHandover(c *Client, h *handover) {
	switch i := slices.IndexFunc(e.replicas, h.accepts); {
	case e.handover != nil:
		c.err("ERR FAILOVER already in progress.")
	case e.master != nil:
		c.err("ERR FAILOVER is not valid when server is a replica.")
	case len(e.replicas) == 0:
		c.err("ERR FAILOVER requires connected replicas.")
	case h.force && (h.deadline == 0 || h.target == nil):
		c.err("ERR FAILOVER with force option requires both a timeout and target HOST and IP.")
	case i < 0:
		c.err("ERR FAILOVER target HOST and PORT is not a replica.")
	case h.target != nil && e.replicas[i].replica.state != onlineReplica:
		c.err("ERR FAILOVER target replica is not online.")
	default:
		e.logf(cluster.LevelNotice, "FAILOVER requested to %s.", h)
		e.handover, e.pause.failover = h, e.steady+century
		e.keepExpired()
		c.ok()
	}
}

func (h *handover) String() string {
	if h.target == nil {
		return "any replica"
	}
	return h.target.host + ":" + itoa(h.target.port)
}

// advanceHandover takes the next step of a FAILOVER. Mirrors replication.c:updateFailoverStatus.
func (e *Engine) advanceHandover() {
	h := e.handover
	switch {
	case h == nil:
	case e.follower.Promotion == repl.PromotionRefused:
		e.abortHandover("Failover target rejected psync request")
	case e.follower.Promotion == repl.PromotionWanted:
	case e.master != nil:
		e.endHandover()
	case h.deadline == 0 || e.steady < h.deadline:
		for _, c := range e.replicas {
			if h.accepts(c) && c.replica.state == onlineReplica && c.replica.acked == e.history.Offset {
				host, port := c.replicaAddr()
				h.target = &masterLink{host, port}
				e.logf(cluster.LevelNotice, "Failover target %s is synced, failing over.", h)
				e.followTarget()
				return
			}
		}
	case h.force:
		e.logf(cluster.LevelNotice, "FAILOVER to %s time out exceeded, failing over.", h)
		e.followTarget()
	default:
		e.abortHandover("Replica never caught up before timeout")
	}
}

func (e *Engine) followTarget() {
	e.setMaster(e.handover.target)
	e.follower.Promotion = repl.PromotionWanted
}

func (e *Engine) abortHandover(reason string) {
	e.logf(cluster.LevelNotice, "FAILOVER to %s aborted: %s", e.handover, reason)
	if e.master != nil {
		e.setMaster(nil)
	}
	e.endHandover()
}

func (e *Engine) endHandover() {
	e.handover, e.pause.failover, e.follower.Promotion = nil, 0, repl.NoPromotion
	e.unpaused = true
	e.keepExpired()
}

// handoverState is master_failover_state of INFO.
func (e *Engine) handoverState() string {
	switch {
	case e.handover == nil:
		return "no-failover"
	case e.master == nil:
		return "waiting-for-sync"
	}
	return "failover-in-progress"
}
