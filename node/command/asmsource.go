package command

import (
	"errors"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/replication"
)

// SourceUp notifies the engine that a connection to the import's source is established.
func (e *Engine) SourceUp(ch asm.Channel) {
	secret := e.Cluster.Secret()
	e.migration.Connected(e.clock.Mono.Ms(), ch, string(secret[:]))
	e.performMigration()
}

// SourceData handles bytes received from the source. It does not retain b.
func (e *Engine) SourceData(ch asm.Channel, b []byte) {
	e.migration.Received(e.clock.Mono.Ms(), ch, b)
	e.performMigration()
}

// SourceLost notifies the engine that a connection to the source failed or closed. why is the strerror text, "Success" after a clean close.
func (e *Engine) SourceLost(ch asm.Channel, why string) {
	e.migration.Lost(e.clock.Mono.Ms(), ch, why)
	e.performMigration()
}

// CanReadSource reports whether the driver may read more from the source.
func (e *Engine) CanReadSource() bool { return e.migration.CanRead() }

// errStrayMarker is an end marker in the wrong place. Redis closes the connection, which fails the attempt but not the task.
var errStrayMarker = errors.New("unexpected end marker")

// rejectedWrite is a command of the source that has failed here, with its error reply.
type rejectedWrite struct{ command, reply string }

func (r *rejectedWrite) Error() string {
	return "Slot migration import failed, the command '" + r.command + "' received from the source node was rejected: " + r.reply
}

// applySource runs the commands received from the source. Unlike a client's commands, they are not routed and do not expire keys.
func (e *Engine) applySource(ch asm.Channel, b []byte) {
	if e.migration.inbox[ch] == nil {
		e.migration.inbox[ch] = replication.NewStream()
	}
	in, id := e.migration.inbox[ch], ""
	if t := e.migration.Tasks(); len(t) > 0 {
		id = t[0].ID
	}
	in.Input = b
	err := e.applyInput(ch, in)
	_, isRejected := errors.AsType[*rejectedWrite](err)
	switch {
	case isRejected:
		e.migration.Rejected(e.clock.Mono.Ms(), err.Error())
	case errors.Is(err, errStrayMarker):
		e.migration.Lost(e.clock.Mono.Ms(), ch, "Success")
	case err != nil:
		e.migration.Cancel(e.clock.Mono.Ms(), id, "a command of the source: "+err.Error())
	}
}

// applyInput runs the complete commands in a stream's input. It drops the rest of the input once the channel is no longer read.
func (e *Engine) applyInput(ch asm.Channel, in *replication.Stream) error {
	for len(in.Input) > 0 {
		if err := in.Fill(); err != nil {
			return err
		}
		for {
			argv, ran, err := e.applyNext(ch, in)
			if err != nil || !e.migration.Accepts() || ran && e.endedTransfer(ch, argv) {
				return err
			}
			if !ran {
				break
			}
		}
	}
	return nil
}

// applyNext runs the next command of a stream, if one is complete.
func (e *Engine) applyNext(ch asm.Channel, in *replication.Stream) (argv [][]byte, ran bool, err error) {
	at := in.Offset()
	if argv, ran, err = in.Next(); err == nil && ran {
		err = e.applySlotCommand(argv)
	}
	if err == nil && ch == asm.Main {
		e.migration.Applied(int(in.Offset() - at))
	}
	return argv, ran, err
}

// endedTransfer reports whether a command that has just run ended the RDB transfer, whose channel is then being closed.
func (e *Engine) endedTransfer(ch asm.Channel, argv [][]byte) bool {
	return ch == asm.Snapshot && table.IsOption(argv[0], "cluster") && e.migration.Tasks()[0].State != asm.AccumulateBuffer
}

// reserveSlot handles SLOT-INFO slot:keys:expires, which announces how many keys of a slot follow.
func (e *Engine) reserveSlot(conf [][]byte) {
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

// applySlotCommand runs one command from the source.
func (e *Engine) applySlotCommand(argv [][]byte) error {
	switch word := table.Option(argv[0]); {
	case word == "cluster" && len(argv) > 2 && table.IsOption(argv[1], "syncslots"):
		known := true
		switch sub := table.Option(argv[2]); {
		case sub == "conf":
			e.reserveSlot(argv[3:])
			e.downstream.Forward(argv)
		case len(argv) != 3: // a marker with arguments is no marker, and holds no data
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
		e.downstream.Forward(argv)
		return nil
	}
	e.downstream.Importing = true
	err := e.applyFrom(fromSource, argv)
	e.propagation.Commit()
	e.downstream.Importing = false
	if err == nil {
		e.downstream.Forward(argv)
	}
	return err
}
