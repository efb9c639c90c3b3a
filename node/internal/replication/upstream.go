package replication

import (
	"cmp"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Executor is what [Upstream] needs from the rest of the engine.
type Executor interface {
	// Rejects reports whether a command is unknown or has the wrong arity, and logs it if so. Execute skips such a command.
	Rejects(argv [][]byte) bool
	// Execute runs a command of the master. An error means that this node cannot follow the stream.
	Execute(argv [][]byte) error
	// Keep lets the engine store an argument of the next command without a copy.
	Keep(arg []byte)
	// Monitor shows the current command of the master's client to MONITOR.
	Monitor(c *client.Conn)
	// ClientPause returns the state of CLIENT PAUSE.
	ClientPause() (paused, writeOnly bool)
	// Trimming returns the slots whose keys are being deleted after a migration, or nil.
	Trimming() *slot.Set
}

// Upstream is the replica's side of replication.
type Upstream struct {
	*env.Env
	executor   Executor
	downstream *Downstream

	// Master is nil on a master.
	Master *Addr
	// Promoted is set from PSYNC FAILOVER until the cluster core also has this node as a master.
	Promoted bool
	Link     *repl.Replica
	// Conn represents the link in CLIENT LIST. It is nil while the link is down.
	Conn *client.Conn

	stream *Stream     // nil until bytes arrive, and while they are held
	held   *heldStream // nil unless the stream has to wait
	ackDue bool        // the master has sent REPLCONF GETACK
}

// Addr is the address of a master.
type Addr struct {
	Host string
	Port int
}

// IsReplica reports whether the node is a replica, in either mode.
func (u *Upstream) IsReplica() bool {
	return u.Standalone && u.Master != nil || u.Cluster.Replica() && !u.Promoted
}

// Following returns this node's master, or nil on a master. It reflects a role change in the cluster core at once, even before the effect
// is performed, because Redis changes both together.
func (u *Upstream) Following() *Addr {
	if !u.IsReplica() {
		return nil
	}
	if u.Master != nil {
		return u.Master
	}
	v := u.Cluster.View()
	i := v.Nodes[v.Self].Master
	if i < 0 || v.Nodes[i].Flags.Any(bus.FlagNoAddr) {
		return nil
	}
	return &Addr{Host: v.Nodes[i].IP, Port: v.Nodes[i].Port}
}

// LinkSettings returns the directives for the link to the master.
func (u *Upstream) LinkSettings() repl.Settings {
	port := cmp.Or(u.Settings.ReplicaAnnouncePort, u.Settings.Port)
	return repl.Settings{
		Port: int(port), IP: u.Settings.ReplicaAnnounceIP, Timeout: u.Settings.ReplTimeout * 1000,
		User: u.Settings.MasterUser, Password: u.Settings.MasterAuth,
		Beside: u.Settings.ReplRDBChannel, Limit: u.Settings.SyncBufferLimit, Diskless: u.LoadsFromSocket(),
	}
}

// LinkUp reports whether the node is receiving its master's replication stream.
func (u *Upstream) LinkUp() bool { return u.Link.State() == repl.Connected }

// Resyncing reports whether this replica has lost its position in the stream, or a snapshot is replacing its data other than by
// repl-diskless-load swapdb. The old keys still serve, but the replica gossips offset 0 as Redis does, which hides it from CLUSTER SLOTS
// and ranks it last in an election. A replica that has changed shards has no position either.
func (u *Upstream) Resyncing() bool {
	return u.Link.Uncached || u.Link.OtherShard || u.Link.Loading() && !u.swapsDB()
}

// Loading reports whether a master's snapshot is being loaded, and whether Redis would serve its old keys meanwhile.
func (u *Upstream) Loading() (loading, async bool) {
	f := u.Link
	loading = f.Loading() || f.Receiving() && u.LoadsFromSocket()
	return loading, loading && u.swapsDB() && f.SameHistory()
}

// LoadsFromSocket reports whether a master's snapshot is loaded as it arrives, without a file.
func (u *Upstream) LoadsFromSocket() bool {
	how := u.Settings.ReplDisklessLoad
	return how != "disabled" && (how != "on-empty-db" || u.DB.Len() == 0)
}

func (u *Upstream) swapsDB() bool { return u.Settings.ReplDisklessLoad == "swapdb" }

// RefusesStale reports whether this is a replica that has no link to its master and may not serve without one.
func (u *Upstream) RefusesStale() bool {
	return u.Following() != nil && !u.LinkUp() && !u.Settings.ReplicaServeStaleData
}

// MasterSeen returns the time of the last I/O with the master, or when the link went down, in ms. Zero means never.
func (u *Upstream) MasterSeen() int64 {
	if u.LinkUp() {
		return u.Link.Heard
	}
	if u.Link.OtherShard {
		return 0
	}
	return u.Link.DownSince
}
