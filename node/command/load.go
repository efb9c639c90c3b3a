package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// loading is the state of loading the RDB or append-only file.
type loading struct {
	on            bool  // the keyspace is incomplete, so nothing may save or evict it
	longSync      bool  // see [Engine.SetLongSync]
	keys, expired int   // how many keys of the last RDB file were stored, and how many had expired
	read, total   int64 // the progress, in bytes
}

// SetLoadProgress records how many bytes of the files have been read.
func (e *Engine) SetLoadProgress(read, total int64) {
	e.persistence.loading.read, e.persistence.loading.total = read, total
}

// SetLoading sets whether the node is still loading its files at startup. Most commands are refused meanwhile.
func (e *Engine) SetLoading(on bool) { e.persistence.loading.on = on }

// SetLongSync sets whether the latest snapshot of a master is larger than loading-process-events-interval-bytes. Redis loads a smaller one
// without reading from its clients, so they never get -LOADING. Mirrors rdb.c:rdbLoadProgressCallback.
func (e *Engine) SetLongSync(long bool) { e.persistence.loading.longSync = long }

// longSyncRefuses reports whether such a snapshot is being loaded, and the client's command may not run meanwhile. If the old keys are still
// served, only few commands are refused. Mirrors the checks of server.c:processCommand.
func (e *Engine) longSyncRefuses(c *client.Conn) bool {
	if !e.persistence.loading.longSync {
		return false
	}
	loading, async := e.upstream.Loading()
	if async {
		return c.Cmd.Has(table.NoAsyncLoading) || c.Cmd == cmdExec && c.QueueFlags&table.NoAsyncLoading != 0
	}
	return loading && !c.Cmd.Has(table.Loading)
}

// Loaded records how many keys of an RDB file were stored, and how many had expired.
func (e *Engine) Loaded(keys, expired int) {
	e.persistence.loading.keys, e.persistence.loading.expired = keys, expired
}

var cmdConfigSet = table.LookupName("config|set")

// runsWhileLoading mirrors that check of server.c:processCommand. It also refuses what could write an incomplete keyspace over the files.
func runsWhileLoading(c *client.Conn) bool {
	switch c.Cmd {
	case cmdDebug:
		return table.IsOption(c.Argv[1], "log")
	case cmdConfigSet:
		return !slices.ContainsFunc(c.Argv[2:], func(word []byte) bool {
			return slices.Contains([]string{"dir", "dbfilename"}, table.Option(word))
		})
	}
	return c.Cmd.Has(table.Loading)
}

// Load stores a key from an RDB file; isNew is false for a duplicate. If expire is false, an expired key is kept, because the rest of the
// append-only file or the master will delete it. Mirrors the handling of a key in rdb.c:rdbLoadRio.
func (e *Engine) Load(k rdb.Key, expire bool) (loaded, isNew bool) {
	switch {
	case k.Value == nil, expire && k.Expire != 0 && k.Expire < e.clock.Now.Ms():
		return false, true
	case e.DB.Held(string(k.Name)) != nil:
		return false, false
	}
	e.DB.Put(k.Name, k.Value, k.Expire)
	return true, true
}

// AddHead adds an RDB file's function libraries to the existing ones. With merge, a library replaces one of the same name.
func (e *Engine) AddHead(h rdb.Head, merge bool) error {
	return e.scripts.AddLibraries(h.Functions, merge)
}

// LoadHead installs an RDB file's function libraries and migration task.
func (e *Engine) LoadHead(h rdb.Head) {
	e.scripts.ReplaceLibraries(h.Functions)
	e.migration.MasterTask(h.SlotTask)
}

// Resume restores the replication ID and offset of a completely loaded RDB file, so that this node or its replicas can do a partial resync.
// Mirrors server.c:loadDataFromDisk.
func (e *Engine) Resume(h rdb.Head) {
	if h.ReplID == "" {
		return
	}
	e.downstream.CreateBacklog()
	e.downstream.Backlog.Adopt(h.ReplID, h.ReplOffset)
	e.downstream.Backlog.Restored = e.upstream.IsReplica()
	if !e.upstream.IsReplica() {
		e.downstream.Backlog.ShiftID(e.downstream.NewID())
	}
}

// ExpiredWhileDown follows Resume, or a reload. It propagates the deletion of the keys that Load left out, since replicas and an open
// append-only file still have them.
func (e *Engine) ExpiredWhileDown(keys [][]byte) {
	for _, key := range keys {
		if e.DB.Holds(string(key)) { // DEBUG RELOAD NOFLUSH has kept a newer one
			continue
		}
		e.propagation.AlsoDelete(e.settings.LazyFreeLazyExpire, key)
		e.propagation.CommitIfIdle()
	}
}

// ResumeOffset restores the replication offset of an append-only file. A cluster replica starts at 0: it needs a full resync, and must rank
// last in an election until then.
func (e *Engine) ResumeOffset(offset int64) {
	if !e.Cluster.Replica() {
		e.downstream.Backlog.Offset = offset
	}
}

// SaveHead returns the metadata and functions to write to an RDB file.
func (e *Engine) SaveHead() rdb.Head {
	h := rdb.Head{RedisVersion: compat.Version, Created: e.clock.Now.Seconds(), UsedMemory: int64(stats.UsedMemory()), Functions: e.scripts.Libraries.Sources(), SlotTask: e.migration.ActiveTask()}
	if e.downstream.Backlog.Active() {
		h.ReplID, h.ReplOffset = e.downstream.Backlog.ID, e.downstream.Backlog.Offset
	}
	return h
}

// SaveSettings configures w from the RDB directives.
func (e *Engine) SaveSettings(w *rdb.Writer) {
	w.Limits = *e.DB.Limits
	w.Compress, w.Checksum = e.settings.RDBCompression, e.settings.RDBChecksum
}

// Reconcile makes the slot table agree with the loaded keys: it claims unassigned slots that have keys, and deletes keys in other nodes'
// slots. Mirrors cluster.c:verifyClusterConfigWithData for one database.
func (e *Engine) Reconcile() {
	e.request(cluster.Claim{Populated: e.DB.Populated()})
}
