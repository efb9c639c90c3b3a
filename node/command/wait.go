package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// countAcks returns how many replicas have reached the offset, and 1 in local if this node has synced it to disk.
func (e *Engine) countAcks(a *client.Acks) (replicas, local int64) {
	for _, c := range e.downstream.Replicas {
		at := c.Repl.Acked
		if a.Disk {
			at = c.Repl.AckedAOF
		}
		replicas += int64(cstr.BoolInt(c.Repl.State == client.Online && at >= a.Offset))
	}
	return replicas, int64(cstr.BoolInt(e.propagation.AOF && e.persistence.aofSynced >= a.Offset))
}

func (e *Engine) answerAcks(c *client.Conn, a *client.Acks) {
	replicas, local := e.countAcks(a)
	if a.Disk {
		c.Array(2)
		c.Int(local)
	}
	c.Int(replicas)
}

const noLocalLog = "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled."

// serveAcks unblocks the clients whose WAIT or WAITAOF is satisfied. Mirrors replication.c:processClientsWaitingReplicas.
func (e *Engine) serveAcks() {
	if len(e.blocking.blocked) == 0 {
		return
	}
	for _, c := range slices.Clone(e.clients.All) {
		switch b := c.Wait; {
		case b == nil || b.Acks == nil:
		case b.Acks.Local > 0 && !e.propagation.AOF:
			e.unblock(c, func(c *client.Conn) { c.Err(noLocalLog) })
		case e.acksReached(b.Acks):
			e.unblock(c, func(c *client.Conn) { e.answerAcks(c, b.Acks) })
		}
	}
}

func (e *Engine) acksReached(a *client.Acks) bool {
	replicas, local := e.countAcks(a)
	return replicas >= a.Replicas && local >= a.Local
}

// LogSynced records that the append-only file is synced up to a replication offset.
func (e *Engine) LogSynced(offset int64) {
	e.upstream.Link.Synced = offset
	if e.persistence.aofSynced != offset {
		e.persistence.aofSynced = offset
		e.serveAcks()
	}
}

// wait mirrors replication.c:waitCommand.
func wait(e *Engine, c *client.Conn) {
	if e.upstream.Following() != nil {
		c.Err("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	if n, ok := c.IntArg(c.Argv[1]); ok {
		e.waitFor(c, &client.Acks{Offset: c.WriteOffset, Replicas: n}, c.Argv[2])
	}
}

// waitAOF mirrors replication.c:waitaofCommand.
func waitAOF(e *Engine, c *client.Conn) {
	local, ok := c.IntArg(c.Argv[1])
	if !ok {
		return
	}
	if local < 0 || local > 1 {
		c.Err("ERR value is out of range, value must between 0 and 1")
		return
	}
	n, ok := c.RangeArg(c.Argv[2], 0, "value is out of range, must be positive")
	if ok {
		e.waitFor(c, &client.Acks{Offset: c.WriteOffset, Replicas: n, Disk: true, Local: local}, c.Argv[3])
	}
}

// waitFor replies at once if it can, and otherwise blocks until a is satisfied or the timeout expires.
func (e *Engine) waitFor(c *client.Conn, a *client.Acks, arg []byte) {
	switch until, ok := c.DeadlineArg(arg, e.clock.Now); {
	case !ok:
	case a.Disk && e.upstream.Following() != nil:
		c.Err("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	case a.Local > 0 && !e.propagation.AOF:
		c.Err(noLocalLog)
	case e.acksReached(a) || c.Has(client.DenyBlocking):
		e.answerAcks(c, a)
	default:
		e.requestAcks()
		e.blocking.block(c, &client.Wait{Acks: a, Deadline: until, OnTimeout: func(c *client.Conn) { e.answerAcks(c, a) }})
	}
}

// requestAcks asks the replicas for an ACK, which they also send every second. It does nothing during a manual failover, which would fail
// if the offset moved. Mirrors server.c:sendGetackToReplicas.
func (e *Engine) requestAcks() {
	if e.clock.Mono < e.pause.failover {
		return
	}
	e.downstream.Send(resp.AppendCommandStrings(nil, "REPLCONF", "GETACK", "*"))
}
