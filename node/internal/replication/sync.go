package replication

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// SendsSnapshot reports whether a snapshot is being written to a replica.
func (d *Downstream) SendsSnapshot() bool {
	return slices.ContainsFunc(d.Replicas, func(c *client.Conn) bool { return c.Repl.State == client.SendSnapshot })
}

// psync mirrors replication.c:syncCommand and masterTryPartialResynchronization.
func psync(d *Downstream, c *client.Conn) {
	if c.Has(client.Monitor) {
		return
	}
	if len(c.Argv) > 3 && table.IsOption(c.Argv[3], "failover") {
		switch {
		case d.upstream.Following() == nil:
			c.Err("ERR PSYNC FAILOVER can't be sent to a master.")
			return
		case !table.IsOption(c.Argv[1], d.Backlog.ID):
			c.Err("ERR PSYNC FAILOVER replid must match my replid.")
			return
		case !c.IsReplica():
			d.server.Promote()
			d.Logf(cluster.LevelNotice, "MASTER MODE enabled (failover request from 'id=%d addr=%s')", c.ID, c.Peer)
		}
	}
	if !d.maySync(c) {
		return
	}
	from, ok := c.IntArg(c.Argv[2])
	if !ok {
		d.Logf(cluster.LevelWarning, "Replica %s asks for synchronization but with a wrong offset", c.Peer)
		return
	}
	if len(d.Replicas) == 0 {
		d.lastFed = d.Clock.Mono // the first PING comes after a whole period
	}
	id := strings.ToLower(string(c.Argv[1]))
	if missing, ok := d.Backlog.Since(id, from-1); ok {
		d.Logf(cluster.LevelNotice, "Partial resynchronization request from %s accepted. Sending %d bytes of backlog starting from offset %d.", c.Peer, len(missing), from)
		d.stats.PartialSyncs++
		c.Repl.State, c.Repl.LastAck = client.Online, d.Clock.Mono
		if c.Repl.PSync2 {
			c.Status("CONTINUE " + d.Backlog.ID)
		} else {
			c.Status("CONTINUE")
		}
		c.Out = append(c.Out, missing...)
		d.Replicas = append(d.Replicas, c)
		return
	}
	if id != "?" {
		d.stats.PartialSyncsDenied++
	}
	if c.Repl.RDBChannel {
		d.Logf(cluster.LevelNotice, "Replica %s is capable of rdb channel synchronization, and partial sync isn't possible. Full sync will continue with dedicated rdb channel.", c.Peer)
		d.BeginStream()
		c.Repl.State, c.Repl.LastAck = client.WaitRDBChannel, d.Clock.Mono
		d.Replicas = append(d.Replicas, c)
		c.Status("RDBCHANNELSYNC " + strconv.FormatUint(c.ID, 10))
		return
	}
	d.fullSync(c)
}

func sync(d *Downstream, c *client.Conn) {
	if d.maySync(c) {
		c.Repl.Legacy = true
		d.fullSync(c)
	}
}

// maySync reports whether a client may start a sync. It replies with an error if not, unless the client is already a replica or a monitor.
func (d *Downstream) maySync(c *client.Conn) bool {
	if c.Repl == nil {
		c.Repl = &client.Replica{}
	}
	switch {
	case c.CountsAsReplica():
	case d.failover != nil:
		c.Err("NOMASTERLINK Can't SYNC while failing over")
	case d.upstream.Following() != nil && !d.upstream.LinkUp():
		c.Err("NOMASTERLINK Can't SYNC while not connected with my master")
	case (c.Repl.Want.NoKeys || c.Repl.Want.NoFunctions) && !c.Repl.Want.EOF:
		c.Err("ERR Filtered replica requires EOF capability")
	case !d.CanSnapshot:
		c.Err("NOMASTERLINK Can't SYNC while not connected with my master")
	default:
		d.Logf(cluster.LevelNotice, "Replica %s asks for synchronization", c.Peer)
		return true
	}
	return false
}

// fullSync sends a snapshot, at once or after repl-diskless-sync-delay.
func (d *Downstream) fullSync(c *client.Conn) {
	d.propagation.Commit()
	d.BeginStream()
	d.stats.FullSyncs++
	c.Repl.State, c.Repl.LastAck = client.WaitSnapshot, d.Clock.Mono
	d.Replicas = append(d.Replicas, c)
	if d.Settings.ReplDisklessSync && c.Repl.Want.EOF && d.Settings.ReplDisklessSyncDelay > 0 {
		d.Logf(cluster.LevelNotice, "Delay next BGSAVE for diskless SYNC")
		return
	}
	d.startSnapshot(c)
}

// serveWaiting starts the snapshots of all waiting replicas once one has waited long enough, or enough of them wait. Until then they get a
// newline every second. Mirrors replication.c:shouldStartChildReplication.
func (d *Downstream) serveWaiting() {
	var waiting []*client.Conn
	due := !d.Settings.ReplDisklessSync
	for _, c := range d.Replicas {
		if c.Repl.State == client.WaitSnapshot {
			waiting, due = append(waiting, c), due || d.Clock.Mono.Sub(c.Repl.LastAck) >= d.Settings.ReplDisklessSyncDelay*1000
		}
	}
	if enough := d.Settings.ReplDisklessSyncMaxReplicas; enough > 0 && int64(len(waiting)) >= enough {
		due = true
	}
	for _, c := range waiting {
		if m := c.Repl.Main; m != nil {
			m.Repl.LastAck = d.Clock.Mono // the main connection does not time out meanwhile
		}
		if due {
			d.propagation.Commit()
			d.BeginStream()
			d.startSnapshot(c)
		} else if seconds := d.Clock.Mono.Sub(c.Repl.LastAck) / 1000; seconds > c.Repl.Newlines {
			c.Out, c.Repl.Newlines = append(c.Out, '\n'), seconds
			d.Clients.Touch(c)
		}
	}
}

// startSnapshot sends a snapshot, followed by the stream from the current offset.
func (d *Downstream) startSnapshot(c *client.Conn) {
	d.Selected = false       // the stream repeats its SELECT
	d.lastFed = d.Clock.Mono // and does not start with a PING
	if !c.Repl.Legacy {
		c.Status("FULLRESYNC " + d.Backlog.ID + " " + strconv.FormatInt(d.Backlog.Offset, 10))
	}
	if m := c.Repl.Main; m != nil && m.Repl.State == client.WaitRDBChannel {
		m.Repl.State = client.SendSnapshotAndStream
	}
	if want := &c.Repl.Want; !d.Settings.ReplDisklessSync && !want.NoKeys && !want.NoFunctions { // Redis sends dump.rdb then, with its length
		want.EOF = false
	}
	c.Repl.State, c.Repl.LastAck = client.SendSnapshot, d.Clock.Mono
	d.server.SendSnapshot(c)
	d.Clients.Touch(c) // even without a reply: the snapshot starts once the output is flushed
}

// SnapshotSent advances a replica's state after its snapshot has been sent.
func (d *Downstream) SnapshotSent(c *client.Conn) {
	r := c.Repl
	if r.State != client.SendSnapshot {
		return
	}
	switch {
	case r.RDBOnly:
		d.Logf(cluster.LevelNotice, "RDB transfer completed, rdb only replica (%s) should be disconnected asap", c.Peer)
		if r.Main != nil && r.Main.Repl.State == client.SendSnapshotAndStream {
			d.putOnline(r.Main)
		}
		r.Main = nil
		d.Clients.Close(c)
	case !r.Want.EOF, r.Legacy && r.HasAcked: // the only ACK after SYNC may overtake this event
		d.putOnline(c)
	default:
		r.State, r.AwaitsAck, r.LastAck = client.Online, true, d.Clock.Mono
	}
}

// SnapshotFailed closes the main connection of a replica whose RDB channel could not get its snapshot.
func (d *Downstream) SnapshotFailed(c *client.Conn) {
	if m := c.Repl.Main; m != nil && slices.Contains(d.Replicas, m) {
		d.Clients.Close(m)
	}
}

func (d *Downstream) putOnline(c *client.Conn) {
	r := c.Repl
	r.State, r.AwaitsAck, r.LastAck = client.Online, false, d.Clock.Mono
	c.Out = append(c.Out, r.Pending...)
	r.Pending = nil
	d.Clients.Touch(c)
	d.Logf(cluster.LevelNotice, "Synchronization with replica %s succeeded", c.Peer)
}
