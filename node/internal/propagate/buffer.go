// Package propagate collects the commands that reproduce each change of the keyspace, for the append-only file and for replicas.
//
// A command that changed something is propagated verbatim, unless its effect depends on the time or the server. Such a command supplies a
// replacement with [Buffer.Replace]. Everything that one client command propagates forms a unit, which is wrapped in MULTI and EXEC if it
// has several commands.
package propagate

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Stream is where units go, apart from the append-only file.
type Stream interface {
	// Following reports whether the node has a master, whose stream it forwards instead of producing its own.
	Following() bool
	// FeedMigration takes the commands of a unit, without MULTI and EXEC.
	FeedMigration(unit []byte)
	// FeedReplicas takes a finished unit with its number of commands and its size without MULTI and EXEC.
	FeedReplicas(unit []byte, commands int64, size int)
}

// Buffer holds the current unit, and the finished ones that the driver has not written to the append-only file.
type Buffer struct {
	*env.Env
	stream  Stream
	backlog *repl.Backlog

	// AOF is set while the append-only file is on.
	AOF bool
	// Loading is set while DEBUG LOADAOF replays that file. Nothing is propagated then.
	Loading bool
	// Changes counts the changes since the last snapshot (server.dirty).
	Changes int64

	// Changed is set once the running command has changed something, and replaced once it has supplied its replacement.
	Changed, replaced bool
	// SkipAOF and SkipReplicas apply redis.set_repl to the running command.
	SkipAOF, SkipReplicas bool
	// NoTransaction keeps the current unit from being wrapped in MULTI and EXEC.
	NoTransaction bool
	// NoSelect is set while a unit that belongs to no database is committed. It needs no SELECT.
	NoSelect bool

	unit     []byte
	commands int64 // how many are in unit
	// replicasOnly and aofOnly are the byte ranges of unit that go to one side only, in order.
	replicasOnly, aofOnly [][2]int

	aof           []byte // finished units
	selected      bool   // the current append-only file has had its SELECT
	lastTimestamp int64  // the last annotation in that file, in Unix seconds
}

// New returns an empty buffer.
func New(e *env.Env, backlog *repl.Backlog, stream Stream) *Buffer {
	return &Buffer{Env: e, backlog: backlog, stream: stream}
}

// Del returns the command that propagates a deletion, given the lazyfree directive for its cause. Mirrors db.c:propagateDeletion.
func Del(lazy bool) string {
	if lazy {
		return "UNLINK"
	}
	return "DEL"
}

// SetAOF turns the append-only file on or off, and drops what was buffered for it.
func (b *Buffer) SetAOF(on bool) { b.AOF, b.aof, b.selected = on, nil, false }

// StartFile makes the next unit begin with a SELECT, for a new append-only file.
func (b *Buffer) StartFile() { b.selected = false }

// Buffered returns how many bytes wait for the append-only file.
func (b *Buffer) Buffered() int { return len(b.aof) }

// Begin starts a command.
func (b *Buffer) Begin() { b.Changed, b.replaced = false, false }

// CommitIfIdle commits a change that no client's command has caused.
func (b *Buffer) CommitIfIdle() {
	if b.Clients.Current == nil {
		b.Commit()
	}
}

// Suspend sets the current unit aside, so that other clients can run in the middle of a script.
func (b *Buffer) Suspend() (resume func()) {
	saved := *b
	b.Discard()
	return func() {
		saved.aof, saved.Changes = b.aof, b.Changes
		*b = saved
	}
}

// WithSelect returns the unit with SELECT 0 inserted at the start, or after its MULTI, as in Redis.
func WithSelect(unit []byte) []byte {
	rest := bytes.TrimPrefix(unit, resp.AppendCommandStrings(nil, "MULTI"))
	return slices.Concat(unit[:len(unit)-len(rest)], resp.AppendCommandStrings(nil, "SELECT", "0"), rest)
}

// MaxScratch is the largest buffer that is kept for the next use, in bytes.
const MaxScratch = 1 << 20

// Grow doubles a buffer that has no room for the parts. append alone adds a quarter to a large one, and so allocates five times its final size.
func Grow(b []byte, parts ...[]byte) []byte {
	const framing = 32 // more than RESP adds to a part
	size := len(b)
	for _, p := range parts {
		size += len(p) + framing
	}
	if size <= cap(b) {
		return b
	}
	return append(make([]byte, 0, max(size, 2*cap(b))), b...)
}

// Enabled reports whether the append-only file or a backlog takes propagated commands.
func (b *Buffer) Enabled() bool {
	return !b.Loading && (b.AOF || b.backlog.Active() && !b.stream.Following())
}

// Replace propagates a command in place of the running one. Mirrors networking.c:rewriteClientCommandVector.
func (b *Buffer) Replace(name string, args ...[]byte) {
	b.replaced = true
	start := len(b.unit)
	b.Also(name, args...)
	b.restrict(start)
}

// restrict applies redis.set_repl to the last command of the unit, which begins at start. Side effects such as expiry go everywhere.
func (b *Buffer) restrict(start int) {
	switch {
	case !b.SkipAOF && !b.SkipReplicas, start == len(b.unit):
	case !b.SkipAOF && b.AOF:
		b.aofOnly = append(b.aofOnly, [2]int{start, len(b.unit)})
	case !b.SkipReplicas && b.backlog.Active():
		b.replicasOnly = append(b.replicasOnly, [2]int{start, len(b.unit)})
	default:
		b.unit = b.unit[:start]
		b.commands--
	}
}

// Also adds a command to the current unit. Mirrors server.c:alsoPropagate.
func (b *Buffer) Also(name string, args ...[]byte) {
	if !b.Enabled() {
		return
	}
	b.unit = resp.AppendArray(b.unit, 1+len(args))
	b.unit = resp.AppendBulkString(b.unit, name)
	for _, a := range args {
		b.unit = resp.AppendBulk(b.unit, a)
	}
	b.commands++
}

// ToReplicasOnly sends a command to the replicas but keeps it out of the append-only file.
func (b *Buffer) ToReplicasOnly(argv [][]byte) {
	if b.Enabled() && b.backlog.Active() && !b.SkipReplicas {
		start := len(b.unit)
		b.unit = resp.AppendCommand(b.unit, argv...)
		b.replicasOnly = append(b.replicasOnly, [2]int{start, len(b.unit)})
		b.commands++
	}
}

// ToAOFOnly adds a command to the append-only file but keeps it from the replicas.
func (b *Buffer) ToAOFOnly(name string, args ...[]byte) {
	if b.Enabled() && b.AOF {
		start := len(b.unit)
		b.Also(name, args...)
		b.aofOnly = append(b.aofOnly, [2]int{start, len(b.unit)})
	}
}

// without returns the unit less some byte ranges, which are in order.
func (b *Buffer) without(ranges [][2]int) (unit []byte) {
	if len(ranges) == 0 {
		return b.unit
	}
	from := 0
	for _, r := range ranges {
		unit, from = append(unit, b.unit[from:r[0]]...), r[1]
	}
	return append(unit, b.unit[from:]...)
}

// takeLogged returns the part of the unit that goes to the append-only file.
func (b *Buffer) takeLogged() []byte {
	unit := b.without(b.replicasOnly)
	b.replicasOnly, b.aofOnly = b.replicasOnly[:0], b.aofOnly[:0]
	if len(unit) == 0 || b.commands == 1 {
		return unit
	}
	return transaction(unit)
}

// Discard drops the current unit.
func (b *Buffer) Discard() { b.unit, b.commands, b.replicasOnly, b.aofOnly = nil, 0, nil, nil }

func transaction(commands []byte) []byte {
	return slices.Concat(resp.AppendCommandStrings(nil, "MULTI"), commands, resp.AppendCommandStrings(nil, "EXEC"))
}

// Prevent keeps the running command itself from being propagated. Mirrors server.c:preventCommandPropagation.
func (b *Buffer) Prevent() { b.replaced = true }

// End ends a command. Mirrors the end of server.c:call.
func (b *Buffer) End(argv [][]byte) {
	if b.Changed && !b.replaced && b.Enabled() {
		start := len(b.unit)
		b.unit = resp.AppendCommand(Grow(b.unit, argv...), argv...)
		b.commands++
		b.restrict(start)
	}
	b.Changed, b.replaced = false, false
}

// Commit ends the unit and passes it to the append-only file and the replicas. Without a backlog, the replication offset counts commands.
// Mirrors server.c:propagatePendingCommands and replication.c:replicationFeedSlaves.
func (b *Buffer) Commit() {
	apart := b.NoTransaction
	b.NoTransaction = false
	if b.commands == 0 {
		return
	}
	unit := b.without(b.aofOnly)
	if len(unit) > 0 {
		b.stream.FeedMigration(unit)
	}
	if b.commands > 1 && !apart {
		unit = transaction(unit)
		b.commands += 2
	}
	if len(unit) > 0 {
		b.stream.FeedReplicas(unit, b.commands, len(b.unit))
	}
	if len(b.replicasOnly)+len(b.aofOnly) > 0 {
		unit = b.takeLogged()
	}
	if b.AOF && !b.selected && !b.NoSelect && len(unit) > 0 {
		unit, b.selected = WithSelect(unit), true
	}
	if b.AOF && b.Settings.AOFTimestampEnabled && b.Clock.Now.Seconds() > b.lastTimestamp {
		b.lastTimestamp = b.Clock.Now.Seconds()
		b.aof = appendStamp(b.aof, b.lastTimestamp)
	}
	switch {
	case !b.AOF:
	case len(b.aof) == 0 && cap(unit) > MaxScratch: // no copy needed: the unit is not reused
		b.aof = unit
	default:
		b.aof = append(b.aof, unit...)
	}
	if b.unit, b.commands = b.unit[:0], 0; cap(b.unit) > MaxScratch {
		b.unit = nil
	}
}

// appendStamp appends a timestamp annotation, which loaders skip. Mirrors aof.c:genAofTimestampAnnotationIfNeeded.
func appendStamp(b []byte, seconds int64) []byte { return fmt.Appendf(b, "#TS:%d\r\n", seconds) }

// Timestamp returns the annotation that starts an append-only file, or nil if timestamps are disabled.
func (b *Buffer) Timestamp() []byte {
	if !b.Settings.AOFTimestampEnabled {
		return nil
	}
	b.lastTimestamp = b.Clock.Now.Seconds()
	return appendStamp(nil, b.lastTimestamp)
}

// AppendAOF appends to dst the commands that reproduce the changes since the last call.
func (b *Buffer) AppendAOF(dst []byte) []byte {
	b.Commit()
	if len(dst) == 0 && cap(b.aof) > MaxScratch {
		dst, b.aof = b.aof, nil
		return dst
	}
	dst = append(dst, b.aof...)
	if b.aof = b.aof[:0]; cap(b.aof) > MaxScratch {
		b.aof = nil
	}
	return dst
}

// AddChanges counts changes for the save points. With n above zero the running command is propagated. Mirrors server.dirty.
func (b *Buffer) AddChanges(n int) {
	b.Changes += int64(n)
	b.Changed = b.Changed || n > 0
}

// AlsoDelete adds the deletion of a key to the unit, see [Del].
func (b *Buffer) AlsoDelete(lazy bool, key []byte) { b.Also(Del(lazy), key) }
