package commands

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// These are the connections of a stream.
const (
	connPubSub = 3 // subscribes to the stream's channels
	connBlock  = 4 // the only one that blocks for longer than a moment
	connEvents = 5 // receives keyspace notifications, if they are on
	conns      = 6
	general    = 3 // connections 0, 1 and 2 do everything else
)

// subscribes reports whether a connection receives messages, so that its windows have modeMark.
func subscribes(conn int) bool { return conn == connPubSub || conn == connEvents }

// mode says how the replies to a window are read.
type mode uint8

const (
	modeCount mode = iota // one reply for each command
	modeMark              // any number of replies and messages, up to the reply to a PING with a unique argument
	modeSend              // one command that may block: nothing is read
	modeAwait             // no command: the reply to the last modeSend is read
)

// window is a run of commands on one connection. The next one is sent when all its replies have been read, so both sides execute the
// commands of all connections in the same order.
type window struct {
	// target says which commands to leave out. If it is nil, none are.
	target *support

	conn        int
	mode        mode
	buf         []byte   // the commands as they are sent
	ends        []int    // where each ends in buf
	blocked     bool     // modeSend: the client blocked on both sides
	ids         []uint16 // each command's index in the catalog, or noCommand
	waits       bool     // modeCount: some command may block for a moment
	nonLoopback uint64   // counts the commands that were left out because a server could have dialed beyond loopback
}

const noCommand = 0xffff

func (w *window) reset(conn int, m mode) {
	w.conn, w.mode, w.blocked, w.waits = conn, m, false, false
	w.nonLoopback = 0
	w.buf, w.ends, w.ids = w.buf[:0], w.ends[:0], w.ids[:0]
}

// add adds a command, unless the target lacks it or a server could leave loopback for it. Scripts are checked where they are made.
func (w *window) add(id uint16, argv ...[]byte) {
	if w.target != nil && w.target.omits(id, argv) {
		return
	}
	if loopback.MayDial(argv[0]) && !staysLocal(argv) {
		w.nonLoopback++
		return
	}
	w.buf = resp.AppendCommand(w.buf, argv...)
	w.ends = append(w.ends, len(w.buf))
	w.ids = append(w.ids, id)
}

func staysLocal(argv [][]byte) bool {
	args := make([]string, len(argv))
	for i, a := range argv {
		args[i] = string(a)
	}
	return loopback.Guard{}.Command(args...) == nil
}

func (w *window) len() int { return len(w.ends) }

// bytes returns the encoding of command i.
func (w *window) bytes(i int) []byte { return frameAt(w.buf, w.ends, i) }

// frameAt returns the i-th of the commands or replies that end at ends in raw. It is nil if there are not so many.
func frameAt(raw []byte, ends []int, i int) []byte {
	switch {
	case i >= len(ends):
		return nil
	case i == 0:
		return raw[:ends[0]]
	}
	return raw[ends[i-1]:ends[i]]
}

// argv decodes command i. The result points into the window's buffer.
func (w *window) argv(i int) [][]byte {
	v, _, err := resp.Parse(w.bytes(i))
	if err != nil {
		panic("fuzz/commands: " + err.Error()) // our own encoding
	}
	out := make([][]byte, len(v.Elems))
	for j, e := range v.Elems {
		out[j] = e.Str
	}
	return out
}

// op is one command of an episode, in the form that cases and the shrinker use.
type op struct {
	conn    int
	mode    mode // modeCount, modeSend or modeAwait
	argv    [][]byte
	blocked bool // modeSend: the client blocked on both sides
	last    bool // it ends its window
}

// changesTable reports whether the command may change the slot table or the epoch.
func (o *op) changesTable() bool {
	if len(o.argv) < 2 || !o.is("CLUSTER") {
		return false
	}
	switch strings.ToUpper(string(o.argv[1])) {
	case "ADDSLOTS", "ADDSLOTSRANGE", "DELSLOTS", "DELSLOTSRANGE", "SETSLOT", "FLUSHSLOTS", "BUMPEPOCH":
		return true
	}
	return false
}

// ops returns the commands of the window, without the PING that ends a marked one.
func (w *window) ops() []op {
	if w.mode == modeAwait {
		return []op{{conn: w.conn, mode: modeAwait}}
	}
	var out []op
	for i := range w.ends {
		m := w.mode
		if m == modeMark {
			m = modeCount
		}
		out = append(out, op{w.conn, m, w.argv(i), w.blocked, i == w.len()-1})
	}
	return out
}
