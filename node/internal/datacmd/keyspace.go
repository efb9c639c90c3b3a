// Package datacmd implements the commands on keys and values: strings, lists, hashes, sets, sorted sets, streams, bitmaps, HyperLogLogs
// and geospatial indexes. A handler runs after the engine has checked and routed its command. It knows nothing of connections,
// transactions or replication beyond [Server].
package datacmd

import (
	"cmp"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
)

// Server is what the data commands need from the rest of the engine.
type Server interface {
	// KeyModified notifies the clients that watch or cache a key.
	KeyModified(key []byte)
	// KeyReady wakes the clients that are blocked on a key.
	KeyReady(key []byte)
	// Block suspends a client. Its command runs again when one of the keys is ready.
	Block(c *client.Conn, w *client.Wait)
	// Publish sends a keyspace notification.
	Publish(channel, message []byte)
	// Accessible reports whether the node serves or imports a slot.
	Accessible(slot uint16) bool
	// AwaitsTrim reports whether a key is about to be deleted with its migrated slot.
	AwaitsTrim(key []byte) bool
}

// Keyspace runs the data commands, and makes sure that each change is counted, notified and propagated.
type Keyspace struct {
	*env.Env
	server      Server
	stats       *stats.Counters
	propagation *propagate.Buffer

	// SkipChecksum lets RESTORE accept a wrong checksum (DEBUG SET-SKIP-CHECKSUM-VALIDATION).
	SkipChecksum bool
	// donated is an argument of the next command that may be stored without a copy, or nil.
	donated []byte
	// encoder is created on first use.
	encoder *rdb.Encoder
}

// New returns the data commands of an engine.
func New(e *env.Env, server Server, counters *stats.Counters, propagation *propagate.Buffer) *Keyspace {
	return &Keyspace{Env: e, server: server, stats: counters, propagation: propagation}
}

type handler = func(ks *Keyspace, c *client.Conn)

// now returns real time in Unix milliseconds, the only clock that keys use.
func (ks *Keyspace) now() int64 { return ks.Clock.Now.Ms() }

// tooLarge replies with an error if a number in a command asks for one allocation that the machine cannot provide. Go cannot recover
// from a failed allocation, and a growing buffer needs twice its size for a moment.
func (ks *Keyspace) tooLarge(c *client.Conn, bytes int64) bool {
	const alwaysTried = 1 << 30 // twice the default of proto-max-bulk-len
	if bytes <= alwaysTried {
		return false
	}
	if _, machine := ks.Gauges.Memory(); bytes <= cmp.Or(machine, assumedMachine)/4 {
		return false
	}
	c.Unable("ERR Insufficient memory, the command needs " + stats.Human(bytes) + " at once")
	return true
}

// assumedMachine is the memory of a machine that does not report it, in bytes.
const assumedMachine = 16 << 30

// setKey stores a value, replacing any old one. Mirrors db.c:setKeyByLink without its call of keyModified.
func (ks *Keyspace) setKey(key []byte, o *store.Object, expire int64) {
	if ks.Settings.Events == 0 {
		ks.DB.Put(key, o, expire)
		return
	}
	old := ks.DB.Held(string(key))
	ks.DB.Put(key, o, expire)
	if old == nil {
		ks.Notify(event.New, "new", key)
	} else {
		ks.overwritten(key, old, o)
	}
}

// addKey stores a value under a key that may exist, and calls done to send the command's own notification. Mirrors
// db.c:renameGenericCommand.
func (ks *Keyspace) addKey(key []byte, o *store.Object, expire int64, done func()) {
	old := ks.DB.Lookup(key, ks.now())
	ks.DB.Put(key, o, expire)
	ks.Notify(event.New, "new", key)
	ks.Modified(key)
	done()
	if old != nil {
		ks.overwritten(key, old, o)
	}
	ks.signalReady(key, o)
}

func (ks *Keyspace) overwritten(key []byte, old, o *store.Object) {
	ks.Notify(event.Overwritten, "overwritten", key)
	if old.Kind != o.Kind {
		ks.Notify(event.TypeChanged, "type_changed", key)
	}
}

// expireIfDue lets a key expire before it is overwritten unread, so that the expiry is counted, notified and propagated. Mirrors the
// lookup in db.c:setKeyByLink.
func (ks *Keyspace) expireIfDue(key []byte) { ks.DB.Lookup(key, ks.now()) }

// storeResult stores a command's result at dst. A nil (empty) result deletes dst. Mirrors the end of t_set.c:sinterGenericCommand and
// similar functions.
func (ks *Keyspace) storeResult(dst []byte, o *store.Object, class event.Class, name string) {
	if o != nil {
		ks.expireIfDue(dst)
		ks.setKey(dst, o, 0)
		ks.updated(dst, 1, class, name)
		ks.signalReady(dst, o)
	} else if ks.DB.Delete(dst) { // even if it has expired, as in Redis
		ks.Deleted(dst)
	}
}

// Modified records that the running command changed a key, for WATCH, save points and propagation. Mirrors db.c:keyModified plus
// server.dirty++.
func (ks *Keyspace) Modified(key []byte) { ks.modifiedBy(key, 1) }

// modifiedBy is Modified for a command that counts as n changes. With zero the key is signaled, but the command is not propagated.
func (ks *Keyspace) modifiedBy(key []byte, n int) {
	ks.server.KeyModified(key)
	ks.propagation.AddChanges(n)
}

// Deleted is Modified for a key that the command has deleted.
func (ks *Keyspace) Deleted(key []byte) {
	ks.updated(key, 1, event.Generic, "del")
}

// deleteAs deletes a key, and propagates the running command as DEL or UNLINK.
func (ks *Keyspace) deleteAs(command string, key []byte) {
	ks.DB.Delete(key)
	ks.propagation.Replace(command, key)
	ks.Deleted(key)
}

// updated is modifiedBy followed by the command's notification.
func (ks *Keyspace) updated(key []byte, n int, class event.Class, name string) {
	ks.modifiedBy(key, n)
	ks.Notify(class, name, key)
}

// afterRemoval sends the events after elements were removed from a collection, and deletes the key if the remaining size is 0.
func (ks *Keyspace) afterRemoval(key []byte, size, removed int, class event.Class, name string) {
	ks.Notify(class, name, key)
	if size == 0 {
		ks.DB.Delete(key)
		ks.Notify(event.Generic, "del", key)
	}
	ks.modifiedBy(key, removed)
}

// Keep takes ownership of an argument of the next command, so that a large value can be stored without a copy.
func (ks *Keyspace) Keep(arg []byte) {
	if ks.donated = arg; len(arg) < worthKeeping {
		ks.donated = nil
	}
}

// worthKeeping is the smallest value, in bytes, for which Keep avoids the copy.
const worthKeeping = 64 << 10

// lookupRead looks up a key and counts a keyspace hit or miss.
func (ks *Keyspace) lookupRead(key []byte) *store.Object {
	o := ks.DB.Lookup(key, ks.now())
	if o != nil && ks.server.AwaitsTrim(key) {
		o = nil
	}
	if o == nil {
		ks.stats.Misses++
		ks.Notify(event.KeyMiss, "keymiss", key)
	} else {
		ks.stats.Hits++
	}
	return o
}

// Notify publishes a keyspace notification. Mirrors notify.c:notifyKeyspaceEvent.
func (ks *Keyspace) Notify(class event.Class, name string, key []byte) {
	if ks.Settings.Events&class == 0 {
		return
	}
	if ks.Settings.Events&event.ToKeyspace != 0 {
		ks.server.Publish(append([]byte("__keyspace@0__:"), key...), []byte(name))
	}
	if ks.Settings.Events&event.ToKeyevent != 0 {
		ks.server.Publish([]byte("__keyevent@0__:"+name), key)
	}
}
