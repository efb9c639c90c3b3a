package command

import (
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/node/store"
)

// Follower is this node's link to its master, for the driver to serve.
func (e *Engine) Follower() *repl.Follower { return e.follower }

// FollowSettings are the directives that the link obeys.
func (e *Engine) FollowSettings() repl.Settings {
	port := e.Config.Int("replica-announce-port")
	if port == 0 {
		port = e.Config.Int("port")
	}
	return repl.Settings{
		Port: int(port), IP: e.Config.Text("replica-announce-ip"), Timeout: e.Config.Int("repl-timeout") * 1000,
		User: e.Config.Text("masteruser"), Password: e.Config.Text("masterauth"),
		Beside: e.Config.Bool("repl-rdb-channel"), Limit: e.syncBufferLimit(), Diskless: e.LoadsFromSocket(),
	}
}

// MasterLinkUp reports whether the master's stream arrives.
func (e *Engine) MasterLinkUp() bool { return e.follower.State() == repl.Connected }

// Resyncing reports whether a snapshot is replacing the data of this replica, other than by repl-diskless-load swapdb. The old keys still
// serve, but the replica gossips offset 0 as Redis does, which hides it from CLUSTER SLOTS and ranks it last in an election.
func (e *Engine) Resyncing() bool { return e.follower.Loading() && !e.swapsDB() }

// syncLoading reports whether a master's snapshot is being loaded, and whether Redis would serve its old keys meanwhile.
func (e *Engine) syncLoading() (loading, async bool) {
	f := e.follower
	loading = f.Loading() || f.Receiving() && e.LoadsFromSocket()
	return loading, loading && e.swapsDB() && f.SameHistory()
}

// LoadsFromSocket reports whether a master's snapshot is loaded as it arrives, without a file.
func (e *Engine) LoadsFromSocket() bool {
	how := e.Config.Text("repl-diskless-load")
	return how != "disabled" && (how != "on-empty-db" || e.DB.Len() == 0)
}

func (e *Engine) swapsDB() bool { return e.Config.Text("repl-diskless-load") == "swapdb" }

// refusesStale reports whether this is a replica that has no link to its master and may not serve without one.
func (e *Engine) refusesStale() bool {
	return e.following() != nil && !e.MasterLinkUp() && !e.Config.Bool("replica-serve-stale-data")
}

// ConnectMaster is Connect for the link to the master, so that CLIENT LIST shows it and CLIENT KILL can close it. What the master sends
// goes to Apply.
func (e *Engine) ConnectMaster(peer, local string) *Client {
	c := e.Connect(peer, local)
	e.stats.connections-- // it was not accepted
	c.flags |= isMaster
	c.user = superuser
	e.masterClient = c
	return c
}

// MasterSeen is when the master was heard of, or when the link to it went down, in ms; 0: never.
func (e *Engine) MasterSeen() int64 {
	if e.MasterLinkUp() {
		return e.follower.Heard
	}
	return e.follower.DownSince
}

// follow makes this node a replica. Its own stream may be one that the master knows. Mirrors replicationSetMaster.
func (e *Engine) follow(host string, port int) {
	e.disconnectBlocked()
	if e.master == nil {
		e.cancelMoves("switching to replica")
		e.moves.untold = nil
	}
	e.master, e.promoted = &masterLink{host, port}, false
	e.keepExpired()
	e.CutStream()
	e.follower.Follow(e.steady, host, port, e.FollowSettings())
}

// unfollow makes this node a master that goes on with the stream of its own. Mirrors replicationUnsetMaster.
func (e *Engine) unfollow() {
	e.master, e.localExpiries = nil, nil
	e.lonely = e.steady
	e.keepExpired()
	e.CutStream()
	e.follower.Unfollow()
	e.history.Lead(e.newID())
	e.selected = false
	e.moves.Promoted(e.steady)
	e.performMoves()
	e.DetachReplicas()
}

// promote makes a replica a master at the request of PSYNC FAILOVER. In a cluster that lasts until the next tick of the core.
// Mirrors cluster_legacy.c:clusterPromoteSelfToMaster.
func (e *Engine) promote() {
	if e.standalone {
		e.setMaster(nil)
		return
	}
	if _, err := e.Cluster.Do(e.steady, cluster.Unfollowed{}); err != nil {
		panic(err) // the driver's time went backwards: our bug
	}
	e.commit()
	e.promoted = true
	e.unfollow()
}

// DetachReplicas makes the replicas of this node come back: only so do they learn that its stream has another id.
// Mirrors replication.c:disconnectSlaves.
func (e *Engine) DetachReplicas() {
	for _, c := range e.replicas {
		c.flags |= closeNow
		e.touch(c)
	}
}

// newID is the id of a new stream.
func (e *Engine) newID() string {
	var b [20]byte
	for i := range b {
		b[i] = byte(e.rand.Uint64())
	}
	return hex.EncodeToString(b[:])
}

// Replace puts the keyspace of a master's snapshot in the place of this one.
func (e *Engine) Replace(db *store.DB, h rdb.Head) {
	e.touchedAll()
	e.moves.CancelTrims()
	db.KeepExpired, db.OnExpire = e.DB.KeepExpired, e.DB.OnExpire
	e.DB = db
	e.slotUse, e.localExpiries = nil, nil
	e.synced, e.follower.Synced = -1, -1 // the log on disk has the old keys
	e.LoadHead(h)
	e.performMoves()
	e.journal.changed = false
	e.CutStream()
	e.DetachReplicas()
	e.keepHistory()
}

// errDiverged says that this node cannot go on with the stream.
var errDiverged = errors.New("a command of the master does not run here")

// CutStream says that the master's stream goes on elsewhere, or behind what was run last: what came of a command or a transaction
// comes again.
func (e *Engine) CutStream() { e.inflow, e.held = nil, nil }

// Apply runs the stream of the master. It passes it on to the replicas of this node as it came, so that all have one stream, but only
// whole transactions: they must never be further than this node is. After an error the data is not the master's any more: only a
// snapshot helps.
func (e *Engine) Apply(b []byte) error {
	if e.held != nil {
		e.held.bytes = append(e.held.bytes, b...)
		return nil
	}
	if e.inflow == nil {
		e.inflow = newInflow()
	}
	in := e.inflow
	for in.fresh = b; len(in.fresh) > 0; {
		err := in.Fill()
		for more := true; more && err == nil; {
			came, at := in.Buffered(), in.Offset()
			var argv [][]byte
			if argv, more, err = in.Next(); err == nil && more {
				if e.holdStream(argv) {
					e.held.bytes = slices.Concat(in.begun, came, in.fresh)
					e.inflow = nil
					return nil
				}
				if len(e.replicas) == 0 { // they are given what came, not a copy
					e.Keep(in.Large(argv))
				}
				err = e.applyOne(argv)
			}
			if came = came[:in.Offset()-at]; err != nil || len(came) == 0 {
				continue
			}
			if in.open || len(in.begun) > 0 {
				in.begun = append(in.begun, came...)
				came = in.begun
			}
			if !in.open {
				e.feed(came)
				in.begun = nil
			}
		}
		if err != nil {
			e.logf(cluster.LevelWarning, "Replication stream at offset %d: %v. Asking for all keys anew.", e.history.Offset, err)
			e.CutStream()
			e.history.Drop(e.newID())
			return errDiverged
		}
	}
	return nil
}

// applyOne runs a command of the stream; those of a transaction when its end came.
func (e *Engine) applyOne(argv [][]byte) error {
	in := e.inflow
	if c := e.masterClient; c != nil {
		c.cmd, c.argv = e.commandAfter(c.lastCmd, argv), argv
		c.lastCmd, c.lastActive = c.cmd, e.now
		if c.commands++; c.cmd != nil {
			e.monitored(c)
		}
		c.argv = nil
	}
	switch word := strings.ToLower(string(argv[0])); {
	case word == "multi":
		in.open = true
	case word == "exec":
		run := in.queued
		in.open, in.queued = false, nil
		for _, q := range run {
			if err := e.applyCommand(q); err != nil {
				return err
			}
		}
	case in.open:
		in.queued = append(in.queued, cloneArgs(argv))
	case word == "ping", word == "select" && len(argv) == 2 && string(argv[1]) == "0":
	case word == "replconf":
		e.ackDue = true // behind this command
	default:
		return e.applyCommand(argv)
	}
	return nil
}

// applyCommand runs a command that changes the keyspace.
func (e *Engine) applyCommand(argv [][]byte) error {
	cmd := table.Lookup(argv)
	if cmd != nil && cmd.Has(table.PubSub) && !e.standalone {
		return nil // the bus has it too
	}
	run := cmd
	if e.Config.Renames() != nil {
		run = e.commandOf(argv)
	}
	if cmd != nil && cmd.Has(table.Write) {
		e.insistOnDisk()
	}
	began := e.gauges.Micros()
	e.applying = true
	err := e.replay(run, argv)
	e.applying = false
	if fatal, is := errors.AsType[FatalReplay](err); is {
		panic(fatal)
	}
	if err == nil {
		n, micros := e.count(cmd), e.gauges.Micros()-began
		n.calls++
		n.micros += micros
		e.countApplied(cmd, argv, micros)
		e.stats.commands++
		e.stats.micros += micros
	}
	return err
}

// unloggedPause is how often a replica says that its writes are not on disk, in ms.
const unloggedPause = 10000

// insistOnDisk ends a replica that cannot write to its disk what its master sends, unless a directive says that it shall go on.
// Mirrors that part of server.c:processCommand.
func (e *Engine) insistOnDisk() {
	if e.diskRefuses() == "" {
		return
	}
	if !e.Config.Bool("replica-ignore-disk-write-errors") {
		panic(FatalReplay("Replica was unable to write command to disk."))
	}
	if e.steady > e.warned+unloggedPause {
		e.warned = e.steady
		e.logf(cluster.LevelWarning, "Replica is applying a command even though it is unable to write to disk.")
	}
}

// TakeAck reports whether the master wants to know how far this node is.
func (e *Engine) TakeAck() bool {
	due := e.ackDue
	e.ackDue = false
	return due
}
