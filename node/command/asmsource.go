package command

import (
	"errors"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// SourceUp says that a connection stands to the node that slots are imported from.
func (e *Engine) SourceUp(ch asm.Channel) {
	secret := e.Cluster.Secret()
	e.moves.Connected(e.steady, ch, string(secret[:]))
	e.performMoves()
}

// SourceData takes what came from there; b is not kept.
func (e *Engine) SourceData(ch asm.Channel, b []byte) {
	e.moves.Received(e.steady, ch, b)
	e.performMoves()
}

// SourceLost says that the connection is gone, or could not be made; why is as the C library words it, "Success" for one that was closed.
func (e *Engine) SourceLost(ch asm.Channel, why string) {
	e.moves.Lost(e.steady, ch, why)
	e.performMoves()
}

// SourceHungry reports whether the driver may read on from the source.
func (e *Engine) SourceHungry() bool { return e.moves.Hungry() }

// errStrayMarker is an end marker in the wrong place. Redis closes the connection, which fails the attempt but not the task.
var errStrayMarker = errors.New("unexpected end marker")

// applySource runs commands of the source, one after another. They are no client's: they are not routed, and no key expires for them.
func (e *Engine) applySource(ch asm.Channel, b []byte) {
	if e.moves.inbox[ch] == nil {
		e.moves.inbox[ch] = newInflow()
	}
	in, id := e.moves.inbox[ch], ""
	if t := e.moves.Tasks(); len(t) > 0 {
		id = t[0].ID
	}
	for in.fresh = b; len(in.fresh) > 0; {
		err := in.Fill()
		for more := true; more && err == nil; {
			at := in.Offset()
			var argv [][]byte
			if argv, more, err = in.Next(); err == nil && more {
				err = e.applySlotCommand(argv)
				e.commit()
			}
			if ch == asm.Main && err == nil {
				e.moves.Applied(int(in.Offset() - at))
			}
			if err == nil && !e.moves.Accepts() {
				return // it is over, by what this command did
			}
		}
		if errors.Is(err, errStrayMarker) {
			e.moves.Lost(e.steady, ch, "Success")
			return
		}
		if err != nil {
			e.moves.Cancel(e.steady, id, "a command of the source: "+err.Error())
			return
		}
	}
}

// awaitSlot takes SLOT-INFO: a slot, and how many of its keys and keys with a time to live come next, between colons.
func (e *Engine) awaitSlot(conf [][]byte) {
	if len(conf) != 2 || !table.IsOption(conf[0], "slot-info") {
		return
	}
	of, rest, _ := strings.Cut(string(conf[1]), ":")
	count, _, _ := strings.Cut(rest, ":")
	s, wrong := strconv.ParseUint(of, 10, 14)
	if n, err := strconv.Atoi(count); err == nil && wrong == nil {
		e.DB.Await(uint16(s), n)
	}
}

// applySlotCommand runs one of them.
func (e *Engine) applySlotCommand(argv [][]byte) error {
	switch word := table.Option(argv[0]); {
	case word == "cluster" && len(argv) > 2 && table.IsOption(argv[1], "syncslots"):
		known := true
		switch sub := table.Option(argv[2]); {
		case sub == "conf":
			e.awaitSlot(argv[3:])
		case len(argv) != 3: // Redis takes a marker with arguments for a syntax error, and the import continues
		case sub == "snapshot-eof":
			known = e.moves.SnapshotEnded(e.steady)
		case sub == "stream-eof":
			known = e.moves.StreamEnded(e.steady)
		}
		if !known {
			return errStrayMarker
		}
		return nil
	case word == "select", word == "ping":
		return nil
	}
	return e.applyCommand(argv)
}
