package command

import (
	"errors"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/replication"
)

// SourceUp says that a connection stands to the node that slots are imported from.
func (e *Engine) SourceUp(ch asm.Channel) {
	secret := e.Cluster.Secret()
	e.migration.Connected(e.clock.Mono.Ms(), ch, string(secret[:]))
	e.performMigration()
}

// SourceData takes what came from there; b is not kept.
func (e *Engine) SourceData(ch asm.Channel, b []byte) {
	e.migration.Received(e.clock.Mono.Ms(), ch, b)
	e.performMigration()
}

// SourceLost says that the connection is gone, or could not be made; why is as the C library words it, "Success" for one that was closed.
func (e *Engine) SourceLost(ch asm.Channel, why string) {
	e.migration.Lost(e.clock.Mono.Ms(), ch, why)
	e.performMigration()
}

// SourceHungry reports whether the driver may read on from the source.
func (e *Engine) SourceHungry() bool { return e.migration.Hungry() }

// errStrayMarker is an end marker in the wrong place. Redis closes the connection, which fails the attempt but not the task.
var errStrayMarker = errors.New("unexpected end marker")

// applySource runs commands of the source, one after another. They are no client's: they are not routed, and no key expires for them.
func (e *Engine) applySource(ch asm.Channel, b []byte) {
	if e.migration.inbox[ch] == nil {
		e.migration.inbox[ch] = replication.NewStream()
	}
	in, id := e.migration.inbox[ch], ""
	if t := e.migration.Tasks(); len(t) > 0 {
		id = t[0].ID
	}
	for in.Input = b; len(in.Input) > 0; {
		err := in.Fill()
		for more := true; more && err == nil; {
			at := in.Offset()
			var argv [][]byte
			if argv, more, err = in.Next(); err == nil && more {
				err = e.applySlotCommand(argv)
				e.propagation.Commit()
			}
			if ch == asm.Main && err == nil {
				e.migration.Applied(int(in.Offset() - at))
			}
			if err == nil && !e.migration.Accepts() {
				return // it is over, by what this command did
			}
		}
		if errors.Is(err, errStrayMarker) {
			e.migration.Lost(e.clock.Mono.Ms(), ch, "Success")
			return
		}
		if err != nil {
			e.migration.Cancel(e.clock.Mono.Ms(), id, "a command of the source: "+err.Error())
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
			known = e.migration.SnapshotEnded(e.clock.Mono.Ms())
		case sub == "stream-eof":
			known = e.migration.StreamEnded(e.clock.Mono.Ms())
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
