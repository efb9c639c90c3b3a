package replication

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/repl"
)

// failover is a FAILOVER in progress. Writes are paused until a replica has caught up and agreed to become the master.
type failover struct {
	target   *Addr      // nil means the first replica to catch up
	deadline clock.Mono // zero means none
	force    bool       // switch at the deadline instead of giving up
}

// century stands in for an unlimited time, in ms, without overflowing a sum.
const century = 100 * 365 * 24 * 3600 * 1000

// Failover mirrors replication.c:failoverCommand.
func (d *Downstream) Failover(c *client.Conn) {
	abort := len(c.Argv) == 2 && table.IsOption(c.Argv[1], "abort")
	switch {
	case abort && d.failover == nil:
		c.Err("ERR No failover in progress.")
	case abort:
		d.abortFailover("Failover manually aborted")
		c.OK()
	default:
		if h, ok := d.parseFailover(c); ok {
			d.startFailover(c, &h)
		}
	}
}

func (d *Downstream) parseFailover(c *client.Conn) (h failover, ok bool) {
	for args := c.Argv[1:]; len(args) > 0; {
		switch option := table.Option(args[0]); {
		case option == "timeout" && len(args) > 1 && h.deadline == 0:
			ms, ok := c.IntArg(args[1])
			if !ok {
				return h, false
			}
			if ms <= 0 {
				c.Err("ERR FAILOVER timeout must be greater than 0")
				return h, false
			}
			h.deadline, args = d.Clock.Mono.Add(min(ms, century)), args[2:]
		case option == "to" && len(args) > 2 && h.target == nil:
			port, ok := c.IntArg(args[2])
			if !ok {
				return h, false
			}
			h.target, args = &Addr{Host: cstr.String(args[1]), Port: int(port)}, args[3:]
		case option == "force" && !h.force:
			h.force, args = true, args[1:]
		default:
			c.SyntaxError()
			return h, false
		}
	}
	return h, true
}

// accepts reports whether a replica may become the master.
func (h *failover) accepts(c *client.Conn) bool {
	host, port := c.ReplicaAddr()
	return h.target == nil || strings.EqualFold(host, h.target.Host) && port == h.target.Port
}

func (d *Downstream) startFailover(c *client.Conn, h *failover) {
	switch i := slices.IndexFunc(d.Replicas, h.accepts); {
	case d.failover != nil:
		c.Err("ERR FAILOVER already in progress.")
	case d.upstream.Master != nil:
		c.Err("ERR FAILOVER is not valid when server is a replica.")
	case len(d.Replicas) == 0:
		c.Err("ERR FAILOVER requires connected replicas.")
	case h.force && (h.deadline == 0 || h.target == nil):
		c.Err("ERR FAILOVER with force option requires both a timeout and target HOST and IP.")
	case i < 0:
		c.Err("ERR FAILOVER target HOST and PORT is not a replica.")
	case h.target != nil && d.Replicas[i].Repl.State != client.Online:
		c.Err("ERR FAILOVER target replica is not online.")
	default:
		d.Logf(cluster.LevelNotice, "FAILOVER requested to %s.", h)
		d.failover = h
		d.server.PauseWrites(d.Clock.Mono.Add(century))
		c.OK()
	}
}

func (h *failover) String() string {
	if h.target == nil {
		return "any replica"
	}
	return h.target.Host + ":" + strconv.Itoa(h.target.Port)
}

// AdvanceFailover takes the next step of a FAILOVER. Mirrors replication.c:updateFailoverStatus.
func (d *Downstream) AdvanceFailover() {
	h := d.failover
	switch {
	case h == nil:
	case d.upstream.Link.Promotion == repl.PromotionRefused:
		d.abortFailover("Failover target rejected psync request")
	case d.upstream.Link.Promotion == repl.PromotionWanted:
	case d.upstream.Master != nil:
		d.endFailover()
	case h.deadline == 0 || d.Clock.Mono < h.deadline:
		for _, c := range d.Replicas {
			if h.accepts(c) && c.Repl.State == client.Online && c.Repl.Acked == d.Backlog.Offset {
				host, port := c.ReplicaAddr()
				h.target = &Addr{Host: host, Port: port}
				d.Logf(cluster.LevelNotice, "Failover target %s is synced, failing over.", h)
				d.followTarget()
				return
			}
		}
	case h.force:
		d.Logf(cluster.LevelNotice, "FAILOVER to %s time out exceeded, failing over.", h)
		d.followTarget()
	default:
		d.abortFailover("Replica never caught up before timeout")
	}
}

func (d *Downstream) followTarget() {
	d.server.SetMaster(d.failover.target)
	d.upstream.Link.Promotion = repl.PromotionWanted
}

func (d *Downstream) abortFailover(reason string) {
	d.Logf(cluster.LevelNotice, "FAILOVER to %s aborted: %s", d.failover, reason)
	if d.upstream.Master != nil {
		d.server.SetMaster(nil)
	}
	d.endFailover()
}

func (d *Downstream) endFailover() {
	d.failover, d.upstream.Link.Promotion = nil, repl.NoPromotion
	d.server.ResumeWrites()
}

// failoverState is master_failover_state of INFO.
func (d *Downstream) failoverState() string {
	switch {
	case d.failover == nil:
		return "no-failover"
	case d.upstream.Master == nil:
		return "waiting-for-sync"
	}
	return "failover-in-progress"
}
