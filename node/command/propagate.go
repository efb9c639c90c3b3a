package command

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// journal is what repeats the changes of the keyspace, for the append-only file and for replicas.
//
// A command that changed something is repeated as it came, unless it would do something else at another time or on another server:
// such a one says itself what repeats it ([Engine.repeat]). All that one command of a client did, a script or a transaction too,
// stands between MULTI and EXEC.
type journal struct {
	log     bool // the append-only file wants it
	changed bool // the running command changed something
	instead bool // it has said what repeats it
	apart   bool // the commands of unit are no transaction

	noLog, noReplicas bool // where a script does not want its running command to go

	unit     []byte   // what the command of a client has done so far
	commands int64    // of unit
	unlogged [][2]int // the byte ranges of unit that are for replicas only
	unsent   [][2]int // and those for the log only
	text     []byte   // whole units that the log has not taken
	selected bool     // the current file of the log has named its database
	stamped  int64    // the second of the last time stamp in it
}

// SetLogError says why the append-only file cannot be written, "": it can. Until it can there are no writes.
func (e *Engine) SetLogError(reason string) { e.logError = reason }

// journals reports whether anybody wants to know.
func (e *Engine) journals() bool {
	return !e.reading && (e.journal.log || e.history.Active() && e.master == nil)
}

// SetJournal says whether changes are kept for AppendJournal. What was kept is forgotten.
func (e *Engine) SetJournal(on bool) {
	e.journal.log, e.journal.text, e.journal.selected = on, nil, false
	if !on {
		e.follower.Synced = -1
		e.serveAcks()
	}
}

// repeat says what repeats the running command, in its place. Mirrors networking.c:rewriteClientCommandVector.
func (e *Engine) repeat(name string, args ...[]byte) {
	e.journal.instead = true
	start := len(e.journal.unit)
	e.also(name, args...)
	e.restrict(start)
}

// restrict applies redis.set_repl to the last command of the unit, which begins at start. Side effects such as expiry go everywhere.
func (e *Engine) restrict(start int) {
	j := &e.journal
	switch {
	case !j.noLog && !j.noReplicas, start == len(j.unit):
	case !j.noLog && j.log:
		j.unsent = append(j.unsent, [2]int{start, len(j.unit)})
	case !j.noReplicas && e.history.Active():
		j.unlogged = append(j.unlogged, [2]int{start, len(j.unit)})
	default:
		j.unit = j.unit[:start]
		j.commands--
	}
}

// also adds a command to what repeats the running one. Mirrors server.c:alsoPropagate.
func (e *Engine) also(name string, args ...[]byte) {
	if !e.journals() {
		return
	}
	j := &e.journal
	j.unit = resp.AppendArray(j.unit, 1+len(args))
	j.unit = resp.AppendBulkString(j.unit, name)
	for _, a := range args {
		j.unit = resp.AppendBulk(j.unit, a)
	}
	j.commands++
}

// replicateOnly sends a command to the replicas but keeps it out of the append-only file.
func (e *Engine) replicateOnly(argv [][]byte) {
	if j := &e.journal; e.journals() && e.history.Active() && !j.noReplicas {
		start := len(j.unit)
		j.unit = resp.AppendCommand(j.unit, argv...)
		j.unlogged = append(j.unlogged, [2]int{start, len(j.unit)})
		j.commands++
	}
}

// logOnly adds a command to the append-only file but keeps it from the replicas.
func (e *Engine) logOnly(name string) {
	if j := &e.journal; e.journals() && j.log {
		start := len(j.unit)
		e.also(name)
		j.unsent = append(j.unsent, [2]int{start, len(j.unit)})
	}
}

// without returns the unit less some byte ranges, which are in order.
func (j *journal) without(ranges [][2]int) (unit []byte) {
	if len(ranges) == 0 {
		return j.unit
	}
	from := 0
	for _, r := range ranges {
		unit, from = append(unit, j.unit[from:r[0]]...), r[1]
	}
	return append(unit, j.unit[from:]...)
}

// takeLogged returns the part of the unit that is for the log.
func (j *journal) takeLogged() []byte {
	unit := j.without(j.unlogged)
	j.unlogged, j.unsent = j.unlogged[:0], j.unsent[:0]
	if len(unit) == 0 || j.commands == 1 {
		return unit
	}
	return transaction(unit)
}

// discard forgets the unit.
func (j *journal) discard() { j.unit, j.commands, j.unlogged, j.unsent = nil, 0, nil, nil }

func transaction(commands []byte) []byte {
	return resp.AppendCommandStrings(append(resp.AppendCommandStrings(nil, "MULTI"), commands...), "EXEC")
}

// repeatNothing says that nothing repeats the running command but what it adds itself. Mirrors server.c:preventCommandPropagation.
func (e *Engine) repeatNothing() { e.journal.instead = true }

// record ends a command. Mirrors the end of server.c:call.
func (e *Engine) record(argv [][]byte) {
	j := &e.journal
	if j.changed && !j.instead && e.journals() {
		start := len(j.unit)
		j.unit = resp.AppendCommand(j.unit, argv...)
		j.commands++
		e.restrict(start)
	}
	j.changed, j.instead = false, false
}

// deletion is the command that repeats that a key is gone, by the directive that says how this server frees it.
// Mirrors db.c:propagateDeletion.
func (e *Engine) deletion(directive string) string {
	if e.Config.Bool(directive) {
		return "UNLINK"
	}
	return "DEL"
}

// commit ends a unit: it goes to the log and to the replicas. Without a replica or one that may come back the offset counts
// commands. Mirrors server.c:propagatePendingCommands and replication.c:replicationFeedSlaves.
func (e *Engine) commit() {
	j := &e.journal
	apart := j.apart
	j.apart = false
	if j.commands == 0 {
		return
	}
	unit := j.without(j.unsent)
	if e.moves.Feeds() && len(unit) > 0 {
		e.feedMoves(unit)
	}
	if j.commands > 1 && !apart {
		unit = transaction(unit)
		j.commands += 2
	}
	switch {
	case len(unit) == 0:
	case e.following() != nil: // its offset is that of its master's stream
	case e.history.Active():
		if c := e.running; c != nil && c.slot != noSlot && e.slotStatsEnabled().net {
			if u := e.used(c.slot); u != nil {
				u.out += int64(len(j.unit) * len(e.replicas))
			}
		}
		if !e.selected {
			e.selected = true
			e.feed(withSelect(unit))
		} else {
			e.feed(unit)
		}
	default:
		e.history.Offset += j.commands
	}
	if len(j.unlogged)+len(j.unsent) > 0 {
		unit = j.takeLogged()
	}
	if j.log && !j.selected && len(unit) > 0 {
		unit, j.selected = withSelect(unit), true
	}
	if j.log && e.often().stampsLog && e.now/1000 > j.stamped {
		j.stamped = e.now / 1000
		j.text = appendStamp(j.text, j.stamped)
	}
	switch {
	case !j.log:
	case len(j.text) == 0 && cap(unit) > maxScratch: // nobody writes to it any more
		j.text = unit
	default:
		j.text = append(j.text, unit...)
	}
	if j.unit, j.commands = j.unit[:0], 0; cap(j.unit) > maxScratch {
		j.unit = nil
	}
}

// withSelect returns a unit that names its database. Redis does so after the MULTI of a transaction.
func withSelect(unit []byte) []byte {
	rest := bytes.TrimPrefix(unit, resp.AppendCommandStrings(nil, "MULTI"))
	return slices.Concat(unit[:len(unit)-len(rest)], resp.AppendCommandStrings(nil, "SELECT", "0"), rest)
}

// appendStamp adds a line that no reader of a log executes. Mirrors aof.c:genAofTimestampAnnotationIfNeeded.
func appendStamp(b []byte, seconds int64) []byte { return fmt.Appendf(b, "#TS:%d\r\n", seconds) }

// TimeStamp is with what a log of commands begins: nothing, or the time.
func (e *Engine) TimeStamp() []byte {
	if !e.often().stampsLog {
		return nil
	}
	e.journal.stamped = e.now / 1000
	return appendStamp(nil, e.journal.stamped)
}

// maxScratch is the largest buffer that is kept for the next use, in bytes.
const maxScratch = 1 << 20

// AppendJournal appends to b the commands that repeat what changed since the last call.
func (e *Engine) AppendJournal(b []byte) []byte {
	e.commit()
	if len(b) == 0 && cap(e.journal.text) > maxScratch {
		b, e.journal.text = e.journal.text, nil
		return b
	}
	b = append(b, e.journal.text...)
	if e.journal.text = e.journal.text[:0]; cap(e.journal.text) > maxScratch {
		e.journal.text = nil
	}
	return b
}
