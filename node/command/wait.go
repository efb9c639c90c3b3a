package command

import (
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func init() { register(map[string]handler{"wait": wait, "waitaof": waitAOF}) }

// acks is what WAIT and WAITAOF wait for: that others have the stream up to an offset, or have it on disk.
type acks struct {
	offset   int64
	replicas int64 // how many must have it
	disk     bool  // on disk
	local    int64 // 1: here too
}

// have is how many replicas have it, and whether this node has it on disk.
func (e *Engine) have(a *acks) (replicas, local int64) {
	for _, c := range e.replicas {
		at := c.replica.acked
		if a.disk {
			at = c.replica.logged
		}
		replicas += int64(b2i(c.replica.state == onlineReplica && at >= a.offset))
	}
	return replicas, int64(b2i(e.journal.log && e.synced >= a.offset))
}

func (e *Engine) answerAcks(c *Client, a *acks) {
	replicas, local := e.have(a)
	if a.disk {
		c.array(2)
		c.int(local)
	}
	c.int(replicas)
}

const noLocalLog = "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled."

// serveAcks answers those that have what they wait for. Mirrors replication.c:processClientsWaitingReplicas.
func (e *Engine) serveAcks() {
	if len(e.waits) == 0 {
		return
	}
	for _, c := range slices.Clone(e.clients) {
		switch b := c.blocked; {
		case b == nil || b.acks == nil:
		case b.acks.local > 0 && !e.journal.log:
			e.unblock(c, func(c *Client) { c.err(noLocalLog) })
		case e.met(b.acks):
			e.unblock(c, func(c *Client) { e.answerAcks(c, b.acks) })
		}
	}
}

func (e *Engine) met(a *acks) bool {
	replicas, local := e.have(a)
	return replicas >= a.replicas && local >= a.local
}

// LogSynced says that the append-only file is on disk up to a replication offset.
func (e *Engine) LogSynced(offset int64) {
	e.follower.Synced = offset
	if e.synced != offset {
		e.synced = offset
		e.serveAcks()
	}
}

// wait mirrors replication.c:waitCommand.
func wait(e *Engine, c *Client) {
	if e.following() != nil {
		c.err("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	if n, ok := c.intArg(c.argv[1]); ok {
		e.waitFor(c, &acks{offset: c.wrote, replicas: n}, c.argv[2])
	}
}

// waitAOF mirrors replication.c:waitaofCommand.
func waitAOF(e *Engine, c *Client) {
	local, ok := c.intArg(c.argv[1])
	if !ok {
		return
	}
	if local < 0 || local > 1 {
		c.err("ERR value is out of range, value must between 0 and 1")
		return
	}
	n, ok := c.rangeArg(c.argv[2], 0, "value is out of range, must be positive")
	if ok {
		e.waitFor(c, &acks{offset: c.wrote, replicas: n, disk: true, local: local}, c.argv[3])
	}
}

// waitFor answers at once, or when a is met or the time is over.
func (e *Engine) waitFor(c *Client, a *acks, arg []byte) {
	timeout, ok := table.ParseInt(arg)
	switch {
	case !ok:
		c.err("ERR timeout is not an integer or out of range")
	case timeout < 0:
		c.err("ERR timeout is negative")
	case timeout > math.MaxInt64-e.now:
		c.err("ERR timeout is out of range")
	case a.disk && e.following() != nil:
		c.err("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	case a.local > 0 && !e.journal.log:
		c.err(noLocalLog)
	case e.met(a) || c.has(denyBlocking):
		e.answerAcks(c, a)
	default:
		b := &blocked{acks: a, timeout: func(c *Client) { e.answerAcks(c, a) }}
		if timeout > 0 {
			b.until = e.now + timeout
		}
		e.askReplicas()
		e.block(c, b)
	}
}

// askReplicas makes replicas say how far they are; they do so each second anyway. In a manual failover the stream stays as it is, or it
// would fail. Mirrors server.c:sendGetackToReplicas.
func (e *Engine) askReplicas() {
	if e.steady < e.pause.failover {
		return
	}
	e.tellReplicas(resp.AppendCommandStrings(nil, "REPLCONF", "GETACK", "*"))
}

// tellReplicas gives the replicas a command that changes no key. Without any it still counts (replication.c:replicationFeedSlaves).
func (e *Engine) tellReplicas(cmd []byte) {
	if e.history.Active() {
		e.feed(cmd)
	} else {
		e.history.Offset++
	}
}
