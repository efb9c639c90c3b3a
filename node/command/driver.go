package command

import "github.com/slotdiff/slotdiff/node/repl"

// SetLogError says why the append-only file cannot be written, "": it can. Until it can there are no writes.
func (e *Engine) SetLogError(reason string) { e.persistence.aofError = reason }

// SetJournal turns the buffering for the append-only file on or off, and drops what was buffered.
func (e *Engine) SetJournal(on bool) {
	e.propagation.SetAOF(on)
	if !on {
		e.upstream.Link.Synced = -1
		e.serveAcks()
	}
}

// TimeStamp is with what a log of commands begins: nothing, or the time.
func (e *Engine) TimeStamp() []byte { return e.propagation.Timestamp() }

// AppendJournal appends to b the commands for the append-only file that reproduce the changes since the last call.
func (e *Engine) AppendJournal(b []byte) []byte { return e.propagation.AppendAOF(b) }

// Keep says that the memory of an argument of the next command is nobody else's, so that a long value may stay where it is.
func (e *Engine) Keep(arg []byte) { e.keys.Keep(arg) }

// StartUsers makes the users that the configuration names, or those of the file that it names.
// Mirrors acl.c:ACLLoadUsersAtStartup.
func (e *Engine) StartUsers() error { return e.users.Start() }

// LoadUsers puts the users of the ACL file in the place of those that are there: all or none. Who has another user's rights now keeps
// his connection. Mirrors acl.c:ACLLoadFromFile.
func (e *Engine) LoadUsers() error { return e.users.Load() }

// DetachReplicas makes the replicas of this node come back: only so do they learn that its stream has another id.
// Mirrors replication.c:disconnectSlaves.
func (e *Engine) DetachReplicas() { e.downstream.DisconnectAll() }

// SnapshotSent says that a client has its snapshot.
func (e *Engine) SnapshotSent(c *Client) { e.downstream.SnapshotSent(c.conn()) }

// SnapshotFailed says that a client cannot be given its snapshot. The connection for the stream, if it has one, is of no use then.
func (e *Engine) SnapshotFailed(c *Client) { e.downstream.SnapshotFailed(c.conn()) }

// IsReplica reports whether the node is a replica, in either mode.
func (e *Engine) IsReplica() bool { return e.upstream.IsReplica() }

// FollowSettings are the directives that the link obeys.
func (e *Engine) FollowSettings() repl.Settings { return e.upstream.LinkSettings() }

// MasterLinkUp reports whether the master's stream arrives.
func (e *Engine) MasterLinkUp() bool { return e.upstream.LinkUp() }

// Resyncing reports whether a snapshot is replacing the data of this replica, other than by repl-diskless-load swapdb. The old keys still
// serve, but the replica gossips offset 0 as Redis does, which hides it from CLUSTER SLOTS and ranks it last in an election.
func (e *Engine) Resyncing() bool { return e.upstream.Resyncing() }

// LoadsFromSocket reports whether a master's snapshot is loaded as it arrives, without a file.
func (e *Engine) LoadsFromSocket() bool { return e.upstream.LoadsFromSocket() }

// MasterSeen is when the master was heard of, or when the link to it went down, in ms; 0: never.
func (e *Engine) MasterSeen() int64 { return e.upstream.MasterSeen() }

// CutStream says that the master's stream goes on elsewhere, or behind what was run last: what came of a command or a transaction
// comes again.
func (e *Engine) CutStream() { e.upstream.CutStream() }

// Apply runs the stream of the master. It passes it on to the replicas of this node as it came, so that all have one stream, but only
// whole transactions: they must never be further than this node is. After an error the data is not the master's any more: only a
// snapshot helps.
func (e *Engine) Apply(b []byte) error { return e.upstream.Apply(b) }

// TakeAck reports whether the master wants to know how far this node is.
func (e *Engine) TakeAck() bool { return e.upstream.TakeAck() }

// RewriteLog rewrites the append-only file in the background. It waits for a save, and for the end of a transaction, which a
// snapshot would cut in two.
func (e *Engine) RewriteLog() error { return e.persistence.rewriteAOF() }

// Rewriting reports whether a rewrite is running or scheduled.
func (e *Engine) Rewriting() bool { return e.persistence.rewriting() }

// Rewritten says that a rewrite has ended, and how.
func (e *Engine) Rewritten(err error) { e.persistence.rewritten(err) }

// RewriteGivenUp says that no rewrite is wanted any more. That is not a failure.
func (e *Engine) RewriteGivenUp() { e.persistence.cancelRewrite() }

// Saved says that SaveInBackground has ended, and how. Mirrors rdb.c:backgroundSaveDoneHandlerDisk.
func (e *Engine) Saved(err error) { e.persistence.saved(err) }

// SaveGivenUp says that the host has ended what SaveInBackground began, and nothing went wrong: its file would be out of date.
func (e *Engine) SaveGivenUp() { e.persistence.cancelSave() }

// FinalSave saves before the node ends, if there are save points or it is asked for.
func (e *Engine) FinalSave(always, never bool) error { return e.persistence.finalSave(always, never) }

// ReplOffset is master_repl_offset, which other nodes are told.
func (e *Engine) ReplOffset() int64 { return e.downstream.Backlog.Offset }

// Follower is this node's link to its master, for the driver to serve.
func (e *Engine) Follower() *repl.Replica { return e.upstream.Link }

// NeedsNoPassword reports whether the default user has none, so that protected-mode lets in nobody from elsewhere.
func (e *Engine) NeedsNoPassword() bool { return e.users.Default().NoPass }

// CronPaused reports whether the driver does nothing because of the time alone (DEBUG PAUSE-CRON).
func (e *Engine) CronPaused() bool { return e.debug.noCron }

// VerifiesFiles reports whether the checksum of a file of the keyspace must be right.
func (e *Engine) VerifiesFiles() bool { return e.settings.RDBChecksum && !e.keys.SkipChecksum }

// DelayLog waits as DEBUG AOF-FLUSH-SLEEP wants it; the driver calls it before it writes to the append-only file.
func (e *Engine) DelayLog() {
	if e.debug.aofDelay > 0 {
		e.host.Sleep(e.debug.aofDelay)
	}
}
