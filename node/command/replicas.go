package command

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func init() { register(map[string]handler{"psync": psync, "sync": sync}) }

// replica is what a client has told of itself by REPLCONF, and how far it is since it asked for the stream.
type replica struct {
	port    int
	ip      string // that it announced
	want    Snapshot
	psync2  bool    // accepts a new replication id with CONTINUE
	splits  bool    // takes the snapshot over a connection of its own, while the stream comes over this one
	main    *Client // of such a connection: the one that the stream goes to
	once    bool    // wants a snapshot and no stream
	old     bool    // asked with SYNC: it never says how far it is
	state   replicaState
	pending []byte // stream behind the snapshot that it is being sent
	acked   int64  // up to where it has the stream
	logged  int64  // up to where it has it on disk
	heard   int64  // when it said so, ms
}

type replicaState uint8

const (
	noReplica       replicaState = iota
	waitsForChannel              // for the other connection, which brings the snapshot
	sendingSnapshot
	snapshotSent   // waits for a word, behind which the stream may come
	besideSnapshot // the stream comes, and the snapshot over the other connection
	onlineReplica
)

func (s replicaState) String() string {
	return [...]string{"", "wait_bgsave", "send_bulk", "send_bulk", "send_bulk_and_stream", "online"}[s]
}

// syncBufferLimit is how much of a stream is kept here until the snapshot before it is loaded, in bytes; what is beyond waits at the other
// end. Mirrors replication.c:replDataBufReadFromConn.
func (e *Engine) syncBufferLimit() int64 {
	limit := e.Config.Int("replica-full-sync-buffer-limit")
	if limit == 0 {
		limit = e.Config.OutputLimit("replica").Hard
	}
	if limit == 0 {
		limit = math.MaxInt64
	}
	return limit
}

// replicaAddr is the address under which a replica is known.
func (c *Client) replicaAddr() (ip string, port int) {
	if c.replica.ip != "" {
		return c.replica.ip, c.replica.port
	}
	return strings.Trim(c.Peer[:strings.LastIndexByte(c.Peer, ':')], "[]"), c.replica.port
}

// Replica reports whether the client gets the stream.
func (c *Client) Replica() bool { return c.replica != nil && c.replica.state != noReplica }

// refuseReply disconnects a replica whose command has a reply, which would corrupt its snapshot or stream.
func (e *Engine) refuseReply(c *Client, start int) {
	name := "<unknown>"
	if c.cmd != nil {
		name = c.cmd.Name
	}
	if c.Out[start] == '-' {
		e.logf(cluster.LevelWarning, "== CRITICAL == This master is sending an error to its replica: '%s' after processing the command '%s'",
			e.private(strings.TrimSpace(string(c.Out[start+1:]))), name)
	}
	e.logf(cluster.LevelWarning, "Replica generated a reply to command '%s', disconnecting it: id=%d addr=%s", name, c.ID, c.Peer)
	c.Out = c.Out[:start]
	c.flags |= closeNow
}

// sendsSnapshot reports whether a snapshot is being written to a replica.
func (e *Engine) sendsSnapshot() bool {
	return slices.ContainsFunc(e.replicas, func(c *Client) bool { return c.replica.state == sendingSnapshot })
}

// psync mirrors replication.c:syncCommand and masterTryPartialResynchronization.
func psync(e *Engine, c *Client) {
	if len(c.argv) > 3 && table.IsOption(c.argv[3], "failover") {
		switch {
		case e.following() == nil:
			c.err("ERR PSYNC FAILOVER can't be sent to a master.")
			return
		case !table.IsOption(c.argv[1], e.history.ID):
			c.err("ERR PSYNC FAILOVER replid must match my replid.")
			return
		case !c.Replica():
			e.promote()
			e.logf(cluster.LevelNotice, "MASTER MODE enabled (failover request from 'id=%d addr=%s')", c.ID, c.Peer)
		}
	}
	if !e.maySync(c) {
		return
	}
	from, ok := c.intArg(c.argv[2])
	if !ok {
		e.logf(cluster.LevelWarning, "Replica %s asks for synchronization but with a wrong offset", c.Peer)
		return
	}
	if len(e.replicas) == 0 {
		e.fed = e.steady // the first PING comes after a whole period
	}
	id := strings.ToLower(string(c.argv[1]))
	if missing, ok := e.history.Since(id, from-1); ok {
		e.logf(cluster.LevelNotice, "Partial resynchronization request from %s accepted. Sending %d bytes of backlog starting from offset %d.", c.Peer, len(missing), from)
		e.stats.partialOK++
		c.replica.state, c.replica.heard = onlineReplica, e.steady
		if c.replica.psync2 {
			c.status("CONTINUE " + e.history.ID)
		} else {
			c.status("CONTINUE")
		}
		c.Out = append(c.Out, missing...)
		e.replicas = append(e.replicas, c)
		return
	}
	if id != "?" {
		e.stats.partialErr++
	}
	if c.replica.splits {
		e.logf(cluster.LevelNotice, "Replica %s is capable of rdb channel synchronization, and partial sync isn't possible. Full sync will continue with dedicated rdb channel.", c.Peer)
		e.keepHistory()
		c.replica.state, c.replica.heard = waitsForChannel, e.steady
		e.replicas = append(e.replicas, c)
		c.status("RDBCHANNELSYNC " + strconv.FormatUint(c.ID, 10))
		return
	}
	e.fullSync(c)
}

func sync(e *Engine, c *Client) {
	if e.maySync(c) {
		c.replica.old = true
		e.fullSync(c)
	}
}

// maySync refuses a client that cannot be a replica now, and is false for one that is one.
func (e *Engine) maySync(c *Client) bool {
	if c.replica == nil {
		c.replica = &replica{}
	}
	switch {
	case c.replica.state != noReplica:
		return false
	case e.handover != nil:
		c.err("NOMASTERLINK Can't SYNC while failing over")
		return false
	case e.following() != nil && !e.MasterLinkUp():
		c.err("NOMASTERLINK Can't SYNC while not connected with my master")
		return false
	case (c.replica.want.NoKeys || c.replica.want.NoFunctions) && !c.replica.want.EOF:
		c.err("ERR Filtered replica requires EOF capability")
		return false
	case e.memoryOnly():
		c.err("NOMASTERLINK Can't SYNC while not connected with my master")
		return false
	}
	e.logf(cluster.LevelNotice, "Replica %s asks for synchronization", c.Peer)
	return true
}

// fullSync sends a snapshot, and then what happens from now on.
func (e *Engine) fullSync(c *Client) {
	e.commit()
	e.keepHistory()
	e.stats.fullSyncs++
	e.selected = false // the stream names the database anew
	e.fed = e.steady   // and begins without a PING
	if !c.replica.old {
		c.status("FULLRESYNC " + e.history.ID + " " + strconv.FormatInt(e.history.Offset, 10))
	}
	if m := c.replica.main; m != nil && m.replica.state == waitsForChannel {
		m.replica.state = besideSnapshot
	}
	c.replica.state, c.replica.heard = sendingSnapshot, e.steady
	e.replicas = append(e.replicas, c)
	e.host.SendSnapshot(c, c.replica.want)
	e.touch(c) // also where nothing was answered: the snapshot begins when the client's output is written
}

// forgetHistory gives up what a master without replicas keeps for them, when none has come for long. What it writes from then on is not
// counted in bytes, and so the stream gets another id. Mirrors that part of replication.c:replicationCron.
func (e *Engine) forgetHistory() {
	limit := e.Config.Int("repl-backlog-ttl")
	if !e.history.Active() || e.following() != nil || limit == 0 || (e.steady-e.lonely)/1000 <= limit {
		return
	}
	e.history.Drop(e.newID())
	e.logf(cluster.LevelNotice, "Replication backlog freed after %d seconds without connected replicas.", limit)
}

// keepHistory makes this node remember its stream: it has replicas, or may get them.
func (e *Engine) keepHistory() {
	if !e.history.Active() {
		e.lonely = e.steady
	}
	e.history.Keep(int(min(max(e.Config.Int("repl-backlog-size"), 16<<10), math.MaxInt32)))
}

// SnapshotSent says that a client has its snapshot.
func (e *Engine) SnapshotSent(c *Client) {
	r := c.replica
	if r.state != sendingSnapshot {
		return
	}
	r.state = snapshotSent
	switch {
	case r.once:
		e.logf(cluster.LevelNotice, "RDB transfer completed, rdb only replica (%s) should be disconnected asap", c.Peer)
		if r.main != nil && r.main.replica.state == besideSnapshot {
			e.putOnline(r.main)
		}
		r.main = nil
		c.flags |= closeNow
		e.touch(c)
	case !r.want.EOF || r.old:
		e.putOnline(c)
	}
}

// SnapshotFailed says that a client cannot be given its snapshot. The connection for the stream, if it has one, is of no use then.
func (e *Engine) SnapshotFailed(c *Client) {
	if m := c.replica.main; m != nil {
		m.flags |= closeNow
		e.touch(m)
	}
}

// replicaGone forgets a replica. Where it has two connections, that for the snapshot is of no use without the other. It may well go first:
// the replica ends it when it has all.
func (e *Engine) replicaGone(c *Client) {
	i := slices.Index(e.replicas, c)
	if i < 0 {
		return
	}
	e.replicas = slices.Delete(e.replicas, i, i+1)
	e.lonely = e.steady
	if !c.replica.once {
		e.logf(cluster.LevelNotice, "Connection with replica %s lost.", c.Peer)
	}
	for _, x := range e.replicas {
		if x.replica.main == c {
			x.flags |= closeNow
			e.touch(x)
		}
	}
}

func (e *Engine) putOnline(c *Client) {
	r := c.replica
	r.state, r.heard = onlineReplica, e.steady
	c.Out = append(c.Out, r.pending...)
	r.pending = nil
	e.touch(c)
	e.logf(cluster.LevelNotice, "Synchronization with replica %s succeeded", c.Peer)
}

// feed adds to the stream of this master and gives it to its replicas. Mirrors replication.c:replicationFeedSlaves.
func (e *Engine) feed(b []byte) {
	e.history.Append(b)
	e.fed = e.steady
	for _, c := range e.replicas {
		switch r := c.replica; {
		case r.state == onlineReplica || r.state == besideSnapshot:
			if len(c.Out) == 0 && len(b) > maxScratch { // one copy is for all: nobody writes to it
				c.Out = slices.Clip(b)
			} else {
				c.Out = append(c.Out, b...)
			}
			e.touch(c)
		case r.state != waitsForChannel && !r.once:
			r.pending = append(r.pending, b...)
			e.touch(c) // it may be too much
		}
	}
}

// replicaOutput is how many bytes wait to be sent to replicas.
func (e *Engine) replicaOutput() (n int64) {
	for _, c := range e.replicas {
		n += e.buffersOf(c).inPieces
	}
	return n
}

// Pending is how much output the client gets behind the snapshot that it is being sent.
func (c *Client) Pending() int64 {
	if c.replica == nil {
		return 0
	}
	return int64(len(c.replica.pending))
}

// acknowledged takes a replica's word for how far it is.
func (e *Engine) acknowledged(c *Client, offset, logged int64) {
	r := c.replica
	if r == nil || r.state == noReplica {
		return
	}
	r.acked, r.logged, r.heard = max(r.acked, offset), max(r.logged, logged), e.steady
	if r.state == snapshotSent && !r.once || r.state == besideSnapshot {
		e.putOnline(c)
	}
	e.serveAcks()
}

// goodReplicas is how many replicas were heard of lately. Mirrors replication.c:refreshGoodSlavesCount.
func (e *Engine) goodReplicas() int64 {
	n := int64(0)
	for _, c := range e.replicas {
		if c.replica.state == onlineReplica && (e.steady-c.replica.heard)/1000 <= e.Config.Int("min-replicas-max-lag") {
			n++
		}
	}
	return n
}

const noReplicasText = "NOREPLICAS Not enough good replicas to write."

// lacksReplicas reports whether min-replicas-to-write forbids writes.
func (e *Engine) lacksReplicas() bool {
	want := e.often().minReplicas
	return want > 0 && e.following() == nil && e.goodReplicas() < want
}

// tendReplicas pings replicas that nothing was sent to, and ends those that say nothing. Mirrors replication.c:replicationCron.
func (e *Engine) tendReplicas() {
	if len(e.replicas) == 0 {
		e.forgetHistory()
		return
	}
	if e.following() == nil && e.steady >= e.fed+e.Config.Int("repl-ping-replica-period")*1000 && e.steady >= e.pause.failover && e.ending == nil {
		e.feed(resp.AppendCommandStrings(nil, "PING"))
	}
	for _, c := range e.replicas {
		if r := c.replica; (r.state == onlineReplica || r.state == waitsForChannel) && !r.old && e.steady-r.heard > e.Config.Int("repl-timeout")*1000 {
			e.logf(cluster.LevelWarning, "Disconnecting timedout replica (streaming sync): %s", c.Peer)
			c.flags |= closeNow
			e.touch(c)
		}
	}
}
