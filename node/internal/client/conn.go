// Package client holds the state of client connections, writes their replies and parses their arguments. It executes no command.
package client

import (
	"slices"
	"strings"
	"weak"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Flag is a set of client states (server.h:CLIENT_*).
type Flag uint32

// The states of a client.
const (
	InMulti       Flag = 1 << iota
	DirtyExec          // a command was refused while queueing
	DirtyCAS           // a watched key changed
	DenyBlocking       // EXEC or a script is running
	InScript           // the client runs the commands of a script
	ErrorCounted       // the reply's error is already counted
	Asking             // the previous command was ASKING
	ReadOnly           // READONLY was sent
	ReplyOff           // CLIENT REPLY OFF was sent
	ReplySkipNext      // this command is CLIENT REPLY SKIP
	ReplySkip          // this command gets no reply
	NoEvict
	NoTouch
	Internal // the client is a node that knows the cluster's secret
	Importer // the client is a node that imports slots from this one
	Master   // the client represents the link to the master
	Monitor
	CloseAfterReply // no further command runs, and the connection closes once Out is written
	CloseNow        // the connection closes without writing Out
)

// NoSlot is the slot of a command that has no keys, or keys in several slots.
const NoSlot = -1

// Conn is one connection. The driver sees it as a command.Client and uses the first group of fields. The rest belong to the engine.
type Conn struct {
	ID                uint64 // zero for the client that replays the AOF or the master's stream
	Peer, Local       string // ip:port of the two ends
	FD                int    // the descriptor, or -1 if the driver has set none
	Unix              bool   // the connection is a Unix socket
	Out               []byte // replies and pushes that the driver has not taken yet
	Inline            bool   // the current command came in the inline protocol
	BytesIn, BytesOut int64  // what the driver has read from the connection and taken from Out

	spare weak.Pointer[[]byte] // see [Conn.Recycle]

	Flags                     Flag
	Proto                     int // the RESP version, 2 or 3
	Authenticated             bool
	User                      *acl.User
	Name, LibName, LibVersion string
	Created, LastActive       clock.Real
	Commands                  uint64 // how many the client has run
	Gone                      bool   // the driver has disconnected the client
	WasUnable                 bool   // [Conn.Unable] has been called

	// Argv is the current command. It points into the driver's read buffer, so whoever keeps it must copy it.
	Argv         [][]byte
	Cmd, LastCmd *table.Command
	ReplyStart   int // where the current command's reply begins in Out
	// Slot is charged for the command's traffic, and CPUSlot for its time. Either may be NoSlot.
	Slot, CPUSlot int
	// KeyBuf and RouteKeys are scratch space for routing.
	KeyBuf    []table.Key
	RouteKeys [][]byte

	Queued      []QueuedCommand
	QueuedBytes int64      // the size of the queued arguments
	QueueFlags  table.Flag // the flags that some queued command has
	QueueLacks  table.Flag // the flags that some queued command lacks
	// Watched is true for a key that had already expired when WATCH saw it.
	Watched map[string]bool

	// Each subscription has the user under which it was made.
	Channels, Patterns, ShardChannels map[string]*acl.User
	Tracking                          *Tracking // nil while CLIENT TRACKING is off
	Wait                              *Wait     // nil unless the client is blocked
	Repl                              *Replica  // nil until the client sends REPLCONF, SYNC or PSYNC
	NodeID                            bus.ID    // the node that the client claims to be, or zero
	WriteOffset                       int64     // the replication offset after the client's last write

	touched bool // the client is in Registry.touched
}

// QueuedCommand is one command of a transaction. It owns its bytes.
type QueuedCommand struct {
	Cmd  *table.Command
	Argv [][]byte
	Keys []table.Key
}

// Wait is what a blocked client waits for.
type Wait struct {
	Keys      []string // one of these must get a value of Kind; nil if the client waits for no key
	Kind      store.Kind
	OrDeleted bool       // deleting a key also ends the wait, as for XREADGROUP
	Deadline  clock.Real // zero means forever
	Retry     clock.Real // when to rerun the command even if no key is ready; zero means never
	OnTimeout func(c *Conn)
	// Postponed is the position among the commands that a pause has held back before they ran. It is zero for any other wait.
	Postponed uint64
	Argv      [][]byte // a copy of the command
	Write     bool
	Acks      *Acks // set by WAIT and WAITAOF
	Shutdown  bool  // set by SHUTDOWN
}

// Acks is the condition of WAIT and WAITAOF.
type Acks struct {
	Offset   int64
	Replicas int64 // how many must have reached Offset
	Disk     bool  // they must have synced it to their append-only file
	Local    int64 // 1 if this node must have synced it too
}

// Tracking holds the options of CLIENT TRACKING.
type Tracking struct {
	Redirect       uint64 // the client that gets the invalidations, or zero for this one
	RedirectBroken bool   // that client is gone
	Broadcast      bool   // every key with one of Prefixes is invalidated, whether the client has read it or not
	Prefixes       map[string]bool
	OptIn, OptOut  bool
	Caching        bool // the previous command was CLIENT CACHING
	NoLoop         bool // the client's own changes are not reported to it
}

// Touched reports whether the client is on the list that the driver takes next.
func (c *Conn) Touched() bool { return c.touched }

// MustObey reports whether the client replays the master's stream or the AOF, whose commands are never refused. Mirrors
// server.c:mustObeyClient.
func (c *Conn) MustObey() bool { return c.ID == 0 }

// Has reports whether any of the flags is set.
func (c *Conn) Has(f Flag) bool { return c.Flags&f != 0 }

// IsLocal reports whether the client is on this machine.
func (c *Conn) IsLocal() bool {
	return c.Unix || strings.HasPrefix(c.Peer, "127.") || strings.HasPrefix(c.Peer, "[::1]")
}

// Closing reports whether the driver must close the connection after it has written Out.
func (c *Conn) Closing() bool { return c.Has(CloseAfterReply | CloseNow) }

// Subscriptions counts the client's channels, patterns and shard channels.
func (c *Conn) Subscriptions() int { return len(c.Channels) + len(c.Patterns) + len(c.ShardChannels) }

// OutputClass returns the client's class in client-output-buffer-limit. Mirrors networking.c:getClientType.
func (c *Conn) OutputClass() string {
	switch {
	case c.IsReplica() || c.Has(Importer):
		return "replica"
	case c.Subscriptions() > 0:
		return "pubsub"
	}
	return "normal"
}

// FlagTransaction makes EXEC fail. Mirrors multi.c:flagTransaction.
func (c *Conn) FlagTransaction() {
	if c.Has(InMulti) {
		c.Flags |= DirtyExec
	}
}

// Queue mirrors multi.c:queueMultiCommand.
func (c *Conn) Queue(keys []table.Key, flags table.Flag) {
	if c.Has(DirtyCAS | DirtyExec) {
		return
	}
	c.Queued = append(c.Queued, QueuedCommand{c.Cmd, CloneArgs(c.Argv), slices.Clone(keys)})
	for _, a := range c.Argv {
		c.QueuedBytes += int64(len(a))
	}
	c.QueueFlags |= flags
	c.QueueLacks |= ^flags
}
