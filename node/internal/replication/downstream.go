// Package replication connects the state machines of node/repl to clients and commands. [Downstream] serves this node's replicas, and
// [Upstream] applies the stream of its master. A replica with replicas uses both. The engine decides when the role changes.
package replication

import (
	"encoding/hex"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Server is what [Downstream] needs from the rest of the engine.
type Server interface {
	// SendSnapshot starts sending a snapshot to a replica, after its pending output.
	SendSnapshot(c *client.Conn)
	// Acknowledged is called when a replica has reported its offset, which may end a WAIT.
	Acknowledged()
	// Promote makes this replica a master at the request of PSYNC FAILOVER.
	Promote()
	// SetMaster changes the master of a standalone node; nil promotes the node.
	SetMaster(m *Addr)
	// PauseWrites and ResumeWrites enclose a FAILOVER.
	PauseWrites(until clock.Mono)
	ResumeWrites()
}

// Downstream is the master's side of replication.
type Downstream struct {
	*env.Env
	server      Server
	upstream    *Upstream
	stats       *stats.Stats
	propagation *propagate.Buffer

	// Backlog holds the replication IDs, the offset and the most recent bytes of the stream.
	Backlog *repl.Backlog
	// Replicas are the clients that have asked to synchronize, with their RDB channels.
	Replicas []*client.Conn
	// importers are the connections of nodes that import slots from this one. Redis lists them among its replicas.
	importers []*client.Conn
	// CanSnapshot is false if the host cannot send snapshots, so that no replica is accepted.
	CanSnapshot bool
	// Importing is set while a command from the source of a slot migration runs.
	Importing bool
	// Selected is set once the stream has had its SELECT.
	Selected bool

	lastFed clock.Mono // when the stream last grew
	// noReplicasSince is when the last replica left, or when the backlog was created.
	noReplicasSince clock.Mono
	failover        *failover // nil unless a FAILOVER is in progress
}

// New returns both sides of replication for a master without replicas.
func New(e *env.Env, backlog *repl.Backlog, server Server, executor Executor, s *stats.Stats, p *propagate.Buffer) (*Upstream, *Downstream) {
	u := &Upstream{Env: e, executor: executor, Link: repl.NewReplica(backlog)}
	u.downstream = &Downstream{Env: e, server: server, upstream: u, stats: s, propagation: p, Backlog: backlog}
	return u, u.downstream
}

// Lead continues the former master's stream under a new replication ID.
func (d *Downstream) Lead() {
	if d.Backlog.Restored { // Redis has only a cached master then
		d.Backlog.Free()
	}
	d.Backlog.ShiftID(d.NewID())
	d.Selected, d.noReplicasSince = false, d.Clock.Mono
}

// AddImporter marks a client as a connection of a node that imports slots.
func (d *Downstream) AddImporter(c *client.Conn) {
	if !c.Has(client.Importer) {
		c.Flags |= client.Importer
		d.importers = append(d.importers, c)
	}
}

// Receivers returns how many connections replicas and importers have. It is the length of Redis's server.slaves.
func (d *Downstream) Receivers() int { return len(d.Replicas) + len(d.importers) }

// FailingOver reports whether a FAILOVER is in progress.
func (d *Downstream) FailingOver() bool { return d.failover != nil }

// Propagate adds a unit of this node's own writes to the stream. Without a backlog the offset counts commands.
// Mirrors replication.c:replicationFeedSlaves.
func (d *Downstream) Propagate(unit []byte, commands int64, size int) {
	switch {
	case d.upstream.Following() != nil: // a replica's offset is that of its master's stream
	case d.upstream.Master != nil: // so is that of a node whose promotion is pending
	case d.Importing: // the command itself is forwarded
	case d.Backlog.Active():
		if c := d.Clients.Current; c != nil && c.Slot != client.NoSlot && d.Settings.SlotStats.Net {
			if u := d.stats.Slots.Of(c.Slot); u != nil {
				u.Out += int64(size * d.Receivers())
			}
		}
		if !d.Selected && !d.propagation.NoSelect {
			d.Selected, unit = true, propagate.WithSelect(unit)
		}
		d.Feed(unit)
	default:
		d.Backlog.Offset += commands
	}
}

// Forward adds a command from the source of a slot migration to the stream, whether or not it has changed anything. Mirrors
// replication.c:replicationFeedStreamFromMasterStream.
func (d *Downstream) Forward(argv [][]byte) {
	if d.Backlog.Active() {
		d.Feed(resp.AppendCommand(nil, argv...))
	} else if d.propagation.AOF {
		d.Backlog.Offset++
	}
}

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Downstream, *client.Conn) {
	return map[string]func(*Downstream, *client.Conn){
		"psync": psync,
		"sync":  sync,

		"replconf": replconf,

		"role": role,
	}
}

// TooFewReplicas is the error for a write while min-replicas-to-write is not met.
const TooFewReplicas = "NOREPLICAS Not enough good replicas to write."

// NewID returns a random replication ID.
func (d *Downstream) NewID() string {
	var b [20]byte
	for i := range b {
		b[i] = byte(d.Rand.Uint64())
	}
	return hex.EncodeToString(b[:])
}

// DisconnectAll disconnects the replicas and importers, so that they learn the new replication ID when they reconnect. Mirrors
// replication.c:disconnectSlaves.
func (d *Downstream) DisconnectAll() {
	for _, c := range slices.Concat(d.Replicas, d.importers) {
		d.Clients.Close(c)
	}
}

// Send propagates a command that changes no key. Without a backlog it still advances the offset (replication.c:replicationFeedSlaves).
func (d *Downstream) Send(cmd []byte) {
	if d.Backlog.Active() {
		d.Feed(cmd)
	} else {
		d.Backlog.Offset++
	}
}

// Lagging returns how many replicas have not acknowledged the current offset.
func (d *Downstream) Lagging() (n int) {
	for _, c := range d.Replicas {
		n += cstr.BoolInt(c.Repl.Acked != d.Backlog.Offset)
	}
	return n
}

// Remove unregisters a replica connection. Removing a main connection closes its RDB channel, but not the reverse, because the replica
// closes the RDB channel once it has the snapshot.
func (d *Downstream) Remove(c *client.Conn) {
	if c.Has(client.Importer) {
		d.importers, d.noReplicasSince = client.Without(d.importers, c), d.Clock.Mono
	}
	i := slices.Index(d.Replicas, c)
	if i < 0 {
		return
	}
	d.Replicas = slices.Delete(d.Replicas, i, i+1)
	d.noReplicasSince = d.Clock.Mono
	if !c.Repl.RDBOnly {
		d.Logf(cluster.LevelNotice, "Connection with replica %s lost.", c.Peer)
	}
	for _, x := range d.Replicas {
		if x.Repl.Main == c {
			d.Clients.Close(x)
		}
	}
}

// Feed appends to the backlog and sends the bytes to the replicas. Mirrors replication.c:replicationFeedSlaves.
func (d *Downstream) Feed(b []byte) {
	d.Backlog.Append(b)
	d.lastFed = d.Clock.Mono
	for _, c := range d.Replicas {
		switch r := c.Repl; {
		case r.State == client.Online && !r.AwaitsAck || r.State == client.SendSnapshotAndStream:
			if len(c.Out) == 0 && len(b) > propagate.MaxScratch { // all replicas share b, which is never modified
				c.Out = slices.Clip(b)
			} else {
				c.Out = append(c.Out, b...)
			}
			d.Clients.Touch(c)
		case r.State != client.WaitRDBChannel && r.State != client.WaitSnapshot && !r.RDBOnly:
			r.Pending = append(r.Pending, b...)
			d.Clients.Touch(c) // so that the driver checks the output limit
		}
	}
}

// goodReplicas returns how many replicas have acknowledged within min-replicas-max-lag. Mirrors replication.c:refreshGoodSlavesCount.
func (d *Downstream) goodReplicas() int64 {
	n := int64(0)
	for _, c := range d.Replicas {
		if c.Repl.State == client.Online && d.Clock.Mono.Sub(c.Repl.LastAck)/1000 <= d.Settings.MinReplicasMaxLag {
			n++
		}
	}
	return n
}

// TooFew reports whether min-replicas-to-write forbids writes.
func (d *Downstream) TooFew() bool {
	want := d.Settings.MinReplicas
	return want > 0 && d.upstream.Following() == nil && d.goodReplicas() < want
}

// Cron pings idle replicas if mayPing is set, and disconnects those that have timed out. Mirrors replication.c:replicationCron.
func (d *Downstream) Cron(mayPing bool) {
	if len(d.Replicas) == 0 {
		if len(d.importers) == 0 {
			d.dropIdleBacklog()
		}
		return
	}
	if d.upstream.Following() == nil && d.Clock.Mono >= d.lastFed.Add(d.Settings.ReplPingReplicaPeriod*1000) && mayPing {
		d.Feed(resp.AppendCommandStrings(nil, "ping")) // Redis sends it in lower case
	}
	d.serveWaiting()
	for _, c := range d.Replicas {
		if r := c.Repl; (r.State == client.Online || r.State == client.WaitRDBChannel) && !r.Legacy && d.Clock.Mono.Sub(r.LastAck) > d.Settings.ReplTimeout*1000 {
			d.Logf(cluster.LevelWarning, "Disconnecting timedout replica (streaming sync): %s", c.Peer)
			d.Clients.Close(c)
		}
	}
}

// RefuseReply disconnects a replica whose command has a reply, which would corrupt its snapshot or stream.
func (d *Downstream) RefuseReply(c *client.Conn, start int) {
	name := "<unknown>"
	if c.Cmd != nil {
		name = c.Cmd.Name
	}
	if c.Out[start] == '-' {
		d.Logf(cluster.LevelWarning, "== CRITICAL == This master is sending an error to its replica: '%s' after processing the command '%s'",
			d.Redact(strings.TrimSpace(string(c.Out[start+1:]))), name)
	}
	d.Logf(cluster.LevelWarning, "Replica generated a reply to command '%s', disconnecting it: id=%d addr=%s", name, c.ID, c.Peer)
	c.Out = c.Out[:start]
	c.Flags |= client.CloseNow
}

// dropIdleBacklog frees the backlog of a master that has had no replicas for repl-backlog-ttl. The offset stops counting bytes, so the
// stream gets a new ID. Mirrors that part of replication.c:replicationCron.
func (d *Downstream) dropIdleBacklog() {
	limit := d.Settings.ReplBacklogTTL
	if !d.Backlog.Active() || d.upstream.Following() != nil || limit == 0 || d.Clock.Mono.Sub(d.noReplicasSince)/1000 <= limit {
		return
	}
	d.Backlog.Drop(d.NewID())
	d.Logf(cluster.LevelNotice, "Replication backlog freed after %d seconds without connected replicas.", limit)
}

// BeginStream creates the backlog for the first receiver. No stream leads up to it, so it gets a new replication ID. Mirrors
// replication.c:createReplicationBacklogIfNeeded.
func (d *Downstream) BeginStream() {
	if !d.Backlog.Active() {
		d.Backlog.Rename(d.NewID())
	}
	d.CreateBacklog()
}

// CreateBacklog creates the backlog, or applies a new repl-backlog-size.
func (d *Downstream) CreateBacklog() {
	if !d.Backlog.Active() {
		d.noReplicasSince = d.Clock.Mono
	}
	d.Backlog.Resize(int(min(max(d.Settings.ReplBacklogSize, 16<<10), math.MaxInt32)))
}

// Keepalive records an empty line from a client. A replica sends such lines while it loads a snapshot, so that it does not time out. Mirrors
// networking.c:processInlineBuffer.
func (d *Downstream) Keepalive(c *client.Conn) {
	if r := c.Repl; r != nil && r.State == client.Online {
		r.LastAck = d.Clock.Mono
	}
}

// acknowledged records a replica's REPLCONF ACK.
func (d *Downstream) acknowledged(c *client.Conn, offset, logged int64) {
	r := c.Repl
	if r == nil || r.State == client.NotReplica {
		return
	}
	r.Acked, r.AckedAOF, r.LastAck = max(r.Acked, offset), max(r.AckedAOF, logged), d.Clock.Mono
	r.HasAcked = true
	if r.AwaitsAck || r.State == client.SendSnapshotAndStream {
		d.putOnline(c)
	}
	d.server.Acknowledged()
}
