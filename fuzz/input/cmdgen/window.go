package cmdgen

import (
	"bytes"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// These are the connections of a stream.
const (
	connPubSub = 3 // subscribes to the stream's channels
	ConnBlock  = 4 // the only one that blocks for longer than a moment
	ConnEvents = 5 // receives keyspace notifications, if they are on
	Conns      = 6
	general    = 3 // connections 0, 1 and 2 do everything else
)

// Subscribes reports whether a connection receives messages, so that its windows have ModeMark.
func Subscribes(conn int) bool { return conn == connPubSub || conn == ConnEvents }

// Mode says how the replies to a window are read.
type Mode uint8

// The modes of a window.
const (
	ModeCount Mode = iota // one reply for each command
	ModeMark              // any number of replies and messages, up to the reply to a PING with a unique argument
	ModeSend              // one command that may block: nothing is read
	ModeAwait             // no command: the reply to the last ModeSend is read
)

// Window is a run of commands on one connection. The next one is sent when all its replies have been read, so both sides execute the
// commands of all connections in the same order.
type Window struct {
	// Target says which commands to leave out. If it is nil, none are.
	Target *Support

	Conn        int
	Mode        Mode
	Buf         []byte   // the commands as they are sent
	Ends        []int    // where each command ends in Buf
	Blocked     bool     // ModeSend: the client blocked on both sides
	IDs         []uint16 // each command's index in the catalog, or NoCommand
	Waits       bool     // ModeCount: some command may block for a moment
	nonLoopback uint64   // counts the commands that were left out because a server could have dialed beyond loopback
}

// NoCommand is the ID of a command that is not in the catalog.
const NoCommand = 0xffff

// Reset empties the window and keeps its memory.
func (w *Window) Reset(conn int, m Mode) {
	w.Conn, w.Mode, w.Blocked, w.Waits = conn, m, false, false
	w.nonLoopback = 0
	w.Buf, w.Ends, w.IDs = w.Buf[:0], w.Ends[:0], w.IDs[:0]
}

// Add adds a command, unless the target lacks it or it could make a server dial beyond loopback. Scripts are checked where they are made.
func (w *Window) Add(id uint16, argv ...[]byte) {
	if w.Target != nil && w.Target.omits(id, argv) {
		return
	}
	if loopback.Inspects(argv[0]) && !StaysLocal(argv) {
		w.nonLoopback++
		return
	}
	w.Buf = resp.AppendCommand(w.Buf, argv...)
	w.Ends = append(w.Ends, len(w.Buf))
	w.IDs = append(w.IDs, id)
}

// StaysLocal reports whether a command makes no server dial beyond loopback, or leave its node's folder.
func StaysLocal(argv [][]byte) bool { return loopback.Guard{}.Command(Strings(argv)...) == nil }

// Len returns the number of commands.
func (w *Window) Len() int { return len(w.Ends) }

// Bytes returns the encoding of command i.
func (w *Window) Bytes(i int) []byte { return FrameAt(w.Buf, w.Ends, i) }

// FrameAt returns the i-th of the commands or replies that end at ends in raw. It is nil if there are not that many.
func FrameAt(raw []byte, ends []int, i int) []byte {
	switch {
	case i >= len(ends):
		return nil
	case i == 0:
		return raw[:ends[0]]
	}
	return raw[ends[i-1]:ends[i]]
}

// Argv decodes command i. The result points into the window's buffer.
func (w *Window) Argv(i int) [][]byte {
	v, _, err := resp.Parse(w.Bytes(i))
	if err != nil {
		panic("cmdgen: " + err.Error()) // our own encoding
	}
	out := make([][]byte, len(v.Elems))
	for j, e := range v.Elems {
		out[j] = e.Str
	}
	return out
}

// Op is one command of an episode, in the form that cases and the shrinker use.
type Op struct {
	Conn    int
	Mode    Mode // ModeCount, ModeSend or ModeAwait
	Argv    [][]byte
	Blocked bool // ModeSend: the client blocked on both sides
	Last    bool // it ends its window
}

// Is reports whether an op is the command with this name.
func (o *Op) Is(name string) bool {
	return len(o.Argv) > 0 && bytes.EqualFold(o.Argv[0], []byte(name))
}

// ChangesTable reports whether the command may change the slot table or the epoch.
func (o *Op) ChangesTable() bool {
	if len(o.Argv) < 2 || !o.Is("CLUSTER") {
		return false
	}
	switch strings.ToUpper(string(o.Argv[1])) {
	case "ADDSLOTS", "ADDSLOTSRANGE", "DELSLOTS", "DELSLOTSRANGE", "SETSLOT", "FLUSHSLOTS", "BUMPEPOCH":
		return true
	}
	return false
}

// Ops returns the commands of the window, without the PING that ends a marked one.
func (w *Window) Ops() []Op {
	if w.Mode == ModeAwait {
		return []Op{{Conn: w.Conn, Mode: ModeAwait}}
	}
	var out []Op
	for i := range w.Ends {
		m := w.Mode
		if m == ModeMark {
			m = ModeCount
		}
		out = append(out, Op{w.Conn, m, w.Argv(i), w.Blocked, i == w.Len()-1})
	}
	return out
}
