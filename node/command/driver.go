package command

import "github.com/slotdiff/slotdiff/node/repl"

// SetLogError records why the append-only file cannot be written; "" clears the error. Writes are refused while it is set.
func (e *Engine) SetLogError(reason string) { e.persistence.aofError = reason }

// SetAOF turns the buffering for the append-only file on or off, and drops what was buffered.
func (e *Engine) SetAOF(on bool) {
	e.propagation.SetAOF(on)
	if !on {
		e.upstream.Link.Synced = -1
		e.serveAcks()
	}
}

// TimeStamp returns the timestamp annotation that starts an append-only file, if timestamps are enabled.
func (e *Engine) TimeStamp() []byte { return e.propagation.Timestamp() }

// AppendAOF appends to b the commands for the append-only file that reproduce the changes since the last call.
func (e *Engine) AppendAOF(b []byte) []byte { return e.propagation.AppendAOF(b) }

// Keep passes ownership of an argument of the next command to the engine, which can then store a large value without copying it.
func (e *Engine) Keep(arg []byte) { e.keys.Keep(arg) }

// StartUsers creates the users from the configuration or the ACL file. Mirrors acl.c:ACLLoadUsersAtStartup.
func (e *Engine) StartUsers() error { return e.users.Start() }

// DetachReplicas disconnects the replicas, so that they learn the new replication ID when they reconnect. Mirrors
// replication.c:disconnectSlaves.
func (e *Engine) DetachReplicas() { e.downstream.DisconnectAll() }

// SnapshotSent notifies the engine that a replica's snapshot has been sent.
func (e *Engine) SnapshotSent(c *Client) { e.downstream.SnapshotSent(c.conn()) }

// SnapshotFailed notifies the engine that a replica's snapshot could not be sent. The replica's main channel, if separate, is closed too.
func (e *Engine) SnapshotFailed(c *Client) { e.downstream.SnapshotFailed(c.conn()) }

// IsReplica reports whether the node is a replica, in either mode.
func (e *Engine) IsReplica() bool { return e.upstream.IsReplica() }

// FollowSettings returns the directives for the link to the master.
func (e *Engine) FollowSettings() repl.Settings { return e.upstream.LinkSettings() }

// MasterLinkUp reports whether the node is receiving its master's replication stream.
func (e *Engine) MasterLinkUp() bool { return e.upstream.LinkUp() }

// Resyncing reports whether a snapshot is replacing the data of this replica, other than by repl-diskless-load swapdb. The old keys still
// serve, but the replica gossips offset 0 as Redis does, which hides it from CLUSTER SLOTS and ranks it last in an election.
func (e *Engine) Resyncing() bool { return e.upstream.Resyncing() }

// LacksMaster reports whether the node is a replica that follows nobody, because it has no address of its master. Redis gives such a replica the
// offset 0 (replicationGetSlaveOffset), whatever it has written itself.
func (e *Engine) LacksMaster() bool { return e.upstream.IsReplica() && e.upstream.Following() == nil }

// LoadsFromSocket reports whether a master's snapshot is loaded as it arrives, without a file.
func (e *Engine) LoadsFromSocket() bool { return e.upstream.LoadsFromSocket() }

// MasterSeen returns the time of the last I/O with the master, or when the link went down, in ms. Zero means never.
func (e *Engine) MasterSeen() int64 { return e.upstream.MasterSeen() }

// CutStream discards any partially received command or transaction. The stream resumes after the last applied command, or at a new
// position.
func (e *Engine) CutStream() { e.upstream.CutStream() }

// Apply executes bytes of the master's replication stream and forwards them unchanged to this node's replicas. Only complete transactions
// are forwarded, so that those replicas are never ahead. After an error the data has diverged and needs a full resync.
func (e *Engine) Apply(b []byte) error { return e.upstream.Apply(b) }

// TakeAck reports whether the master has requested an ACK since the last call.
func (e *Engine) TakeAck() bool { return e.upstream.TakeAck() }

// RewriteLog starts a background rewrite of the append-only file. During a save, or a transaction that the snapshot would split, it only
// schedules one.
func (e *Engine) RewriteLog() error { return e.persistence.rewriteAOF() }

// Rewriting reports whether a rewrite is running or scheduled.
func (e *Engine) Rewriting() bool {
	return e.persistence.rewrites.running || e.persistence.rewrites.due
}

// Rewritten notifies the engine that a rewrite has ended.
func (e *Engine) Rewritten(err error) { e.persistence.rewrites.end(e.clock.Now, err) }

// RewriteCanceled cancels a running or scheduled rewrite without counting a failure.
func (e *Engine) RewriteCanceled() {
	e.persistence.rewrites.running, e.persistence.rewrites.due = false, false
}

// Saved notifies the engine that SaveInBackground has ended. Mirrors rdb.c:backgroundSaveDoneHandlerDisk.
func (e *Engine) Saved(err error) { e.persistence.saved(err) }

// SaveCanceled notifies the engine that the host canceled a background save whose file would be stale. It is not a failure.
func (e *Engine) SaveCanceled() { e.persistence.cancelSave() }

// FinalSave saves before shutdown if there are save points or always is set, unless never is set.
func (e *Engine) FinalSave(always, never bool) error { return e.persistence.finalSave(always, never) }

// ReplOffset returns master_repl_offset, which is gossiped to other nodes.
func (e *Engine) ReplOffset() int64 { return e.downstream.Backlog.Offset }

// ReplicaLink returns the link to the master, whose I/O the driver performs.
func (e *Engine) ReplicaLink() *repl.Replica { return e.upstream.Link }

// NeedsNoPassword reports whether the default user has no password, in which case protected-mode refuses remote clients.
func (e *Engine) NeedsNoPassword() bool { return e.users.Default().NoPass }

// CronPaused reports whether DEBUG PAUSE-CRON has suspended periodic work.
func (e *Engine) CronPaused() bool { return e.debug.noCron }

// VerifiesFiles reports whether RDB checksums are verified on load.
func (e *Engine) VerifiesFiles() bool { return e.settings.RDBChecksum && !e.keys.SkipChecksum }

// DelayLog sleeps for the DEBUG AOF-FLUSH-SLEEP delay. The driver calls it before it writes to the append-only file.
func (e *Engine) DelayLog() {
	if e.debug.aofDelay > 0 {
		e.host.Sleep(e.debug.aofDelay)
	}
}
