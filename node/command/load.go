package command

import (
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
)

// loading is what is known about reading files into the keyspace.
type loading struct {
	on            bool  // the keyspace is incomplete, so nothing may save or evict it
	keys, expired int   // of the last RDB file
	read, total   int64 // bytes
}

// SetLoadProgress says how many bytes of the files have been read.
func (e *Engine) SetLoadProgress(read, total int64) { e.loading.read, e.loading.total = read, total }

// SetLoading says whether the node is still reading its files after a start. Most commands are refused meanwhile.
func (e *Engine) SetLoading(on bool) { e.loading.on = on }

// Loaded notes how many keys of an RDB file were stored, and how many had expired.
func (e *Engine) Loaded(keys, expired int) { e.loading.keys, e.loading.expired = keys, expired }

var cmdConfigSet = table.LookupName("config|set")

// runsWhileLoading mirrors that check of server.c:processCommand. It also refuses what could write an incomplete keyspace over the files.
func (c *Client) runsWhileLoading() bool {
	switch c.cmd {
	case cmdDebug:
		return table.IsOption(c.argv[1], "log")
	case cmdConfigSet:
		return !slices.ContainsFunc(c.argv[2:], func(word []byte) bool {
			return slices.Contains([]string{"dir", "dbfilename"}, table.Option(word))
		})
	}
	return c.cmd.Has(table.Loading)
}

// Load stores a key of a file. With expire false a key stays whose time is over: the rest of a log or a master sees to it.
// Mirrors what rdb.c:rdbLoadRio does with a key. It reports whether the key is new.
func (e *Engine) Load(k rdb.Key, expire bool) (loaded, isNew bool) {
	switch {
	case k.Value == nil, expire && k.Expire != 0 && k.Expire < e.now:
		return false, true
	case e.DB.Held(string(k.Name)) != nil:
		return false, false
	}
	e.DB.Put(k.Name, k.Value, k.Expire)
	return true, true
}

// AddHead takes over what a file says besides its keys, beside what is there. With merge a library replaces one of its name.
func (e *Engine) AddHead(h rdb.Head, merge bool) error {
	var more functions
	for _, s := range h.Functions {
		l, wrong := e.loadLibrary(s)
		if wrong != "" {
			return errors.New(wrong)
		}
		more = append(more, l)
	}
	fs, err := e.functions.with(more, merge)
	if err == nil {
		e.functions = fs
	}
	return err
}

// LoadHead keeps what a loaded file says besides its keys.
func (e *Engine) LoadHead(h rdb.Head) {
	e.loadFunctions(h.Functions)
	e.moves.MasterTask(h.SlotTask)
}

// Resume goes on at the place in a replication stream at which a file was made that was loaded whole: a replica asks its master for
// what followed, and the replicas of a master may do so. Mirrors server.c:loadDataFromDisk.
func (e *Engine) Resume(h rdb.Head) {
	if h.ReplID == "" {
		return
	}
	e.keepHistory()
	e.history.Adopt(h.ReplID, h.ReplOffset)
	if !e.IsReplica() {
		e.history.Lead(e.newID())
	}
}

// ExpiredWhileDown follows Resume. It puts the deletion of the keys that Load left out into the backlog, since replicas still have them.
func (e *Engine) ExpiredWhileDown(keys [][]byte) {
	for _, key := range keys {
		e.also(e.deletion("lazyfree-lazy-expire"), key)
		e.commit()
	}
}

// ResumeOffset continues at the replication offset of an append-only file. A cluster replica starts at 0: it needs a full
// synchronization, and must rank last in an election until then.
func (e *Engine) ResumeOffset(offset int64) {
	if !e.Cluster.Replica() {
		e.history.Offset = offset
	}
}
