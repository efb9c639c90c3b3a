package command

import (
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
)

// heldStream is the part of the master's stream that waits for the end of CLIENT PAUSE, or until the old keys of a slot are gone.
type heldStream struct {
	paused bool
	slot   uint16
	bytes  []byte
}

// holdStream reports whether a command of the master has to wait, and all behind it: it writes to a slot whose old keys still go one after
// another, and what it writes would go with them. That happens where slots come back soon. CLIENT PAUSE holds the stream, too.
func (e *Engine) holdStream(argv [][]byte) bool {
	if e.now < e.pause.until {
		if cmd := table.Lookup(argv); !e.pause.writeOnly || cmd != nil && cmd.Flags&(table.Write|table.MayReplicate) != 0 {
			e.held = &heldStream{paused: true}
			return true
		}
	}
	if !e.moves.AnyTrim() {
		return false
	}
	cmd := table.Lookup(argv)
	if cmd == nil || !cmd.Has(table.Write) {
		return false
	}
	doomed := e.moves.Doomed()
	for _, k := range cmd.RoutingKeys(argv, nil) {
		if s := slot.Of(argv[k.Pos]); doomed.Has(s) {
			e.logf(cluster.LevelWarning, "The master writes to slot %d, whose old keys are still being trimmed. Blocking master client until trim job is done.", s)
			e.held = &heldStream{slot: s}
			return true
		}
	}
	return false
}

// releaseStream lets the master's stream go on when its wait is over.
func (e *Engine) releaseStream() {
	held := e.held
	if held == nil || e.now < e.pause.until {
		return
	}
	if doomed := e.moves.Doomed(); !held.paused && doomed.Has(held.slot) {
		return
	}
	e.held = nil
	if !held.paused {
		e.logf(cluster.LevelNotice, "Unblocking master client after active trim is completed")
	}
	if err := e.Apply(held.bytes); err != nil {
		e.follower.Lost(e.steady, err.Error())
	}
}
