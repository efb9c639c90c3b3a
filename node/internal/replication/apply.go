package replication

import (
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/slot"
)

// errDiverged says that this node cannot go on with the stream.
var errDiverged = errors.New("a command of the master does not run here")

// CutStream says that the master's stream goes on elsewhere, or behind what was run last: what came of a command or a transaction
// comes again.
func (u *Upstream) CutStream() { u.stream, u.held = nil, nil }

// Apply runs the stream of the master. It passes it on to the replicas of this node as it came, so that all have one stream, but only
// whole transactions: they must never be further than this node is. After an error the data is not the master's any more: only a
// snapshot helps.
func (u *Upstream) Apply(b []byte) error {
	if u.held != nil {
		u.held.bytes = append(u.held.bytes, b...)
		return nil
	}
	if u.stream == nil {
		u.stream = NewStream()
	}
	in := u.stream
	for in.Input = b; len(in.Input) > 0; {
		err := in.Fill()
		for more := true; more && err == nil; {
			came, at := in.Buffered(), in.Offset()
			var argv [][]byte
			if argv, more, err = in.Next(); err == nil && more {
				if u.holdStream(argv) {
					u.held.bytes = slices.Concat(in.begun, came, in.Input)
					u.stream = nil
					return nil
				}
				if len(u.downstream.Replicas) == 0 { // they are given what came, not a copy
					u.executor.Keep(in.Large(argv))
				}
				err = u.applyOne(argv)
			}
			if came = came[:in.Offset()-at]; err != nil || len(came) == 0 {
				continue
			}
			if in.open || len(in.begun) > 0 {
				in.begun = append(in.begun, came...)
				came = in.begun
			}
			if !in.open {
				u.downstream.Feed(came)
				in.begun = nil
			}
		}
		if err != nil {
			u.Logf(cluster.LevelWarning, "Replication stream at offset %d: %v. Asking for all keys anew.", u.downstream.Backlog.Offset, err)
			u.CutStream()
			u.downstream.Backlog.Drop(u.downstream.NewID())
			return errDiverged
		}
	}
	return nil
}

// applyOne runs a command of the stream; those of a transaction when its end came.
func (u *Upstream) applyOne(argv [][]byte) error {
	in := u.stream
	if c := u.Conn; c != nil {
		c.Cmd, c.Argv = u.CommandAfter(c.LastCmd, argv), argv
		c.LastCmd, c.LastActive = c.Cmd, u.Clock.Now
		if c.Commands++; c.Cmd != nil {
			u.executor.Monitor(c)
		}
		c.Argv = nil
	}
	switch word := strings.ToLower(string(argv[0])); {
	case word == "multi":
		in.open = true
	case word == "exec":
		run := in.queued
		in.open, in.queued = false, nil
		for _, q := range run {
			if err := u.executor.Execute(q); err != nil {
				return err
			}
		}
	case in.open:
		in.queued = append(in.queued, client.CloneArgs(argv))
	case word == "ping", word == "select" && len(argv) == 2 && string(argv[1]) == "0":
	case word == "replconf":
		u.ackDue = true // behind this command
	default:
		return u.executor.Execute(argv)
	}
	return nil
}

// TakeAck reports whether the master wants to know how far this node is.
func (u *Upstream) TakeAck() bool {
	due := u.ackDue
	u.ackDue = false
	return due
}

// Unread is how much came of a command or a transaction that is not whole yet.
func (u *Upstream) Unread() int64 {
	if u.held != nil {
		return int64(len(u.held.bytes))
	}
	if u.stream == nil {
		return 0
	}
	return int64(len(u.stream.begun) + len(u.stream.Buffered()))
}

// heldStream is the part of the master's stream that waits for the end of CLIENT PAUSE, or until the old keys of a slot are gone.
type heldStream struct {
	paused bool
	slot   uint16
	bytes  []byte
}

// holdStream reports whether a command of the master has to wait, and all behind it: it writes to a slot whose old keys still go one after
// another, and what it writes would go with them. That happens where slots come back soon. CLIENT PAUSE holds the stream, too.
func (u *Upstream) holdStream(argv [][]byte) bool {
	if paused, writeOnly := u.executor.ClientPause(); paused {
		if cmd := table.Lookup(argv); !writeOnly || cmd != nil && cmd.Flags&(table.Write|table.MayReplicate) != 0 {
			u.held = &heldStream{paused: true}
			return true
		}
	}
	doomed := u.executor.Trimming()
	if doomed == nil {
		return false
	}
	cmd := table.Lookup(argv)
	if cmd == nil || !cmd.Has(table.Write) {
		return false
	}

	for _, k := range cmd.RoutingKeys(argv, nil) {
		if s := slot.Of(argv[k.Pos]); doomed.Has(s) {
			u.Logf(cluster.LevelWarning, "The master writes to slot %d, whose old keys are still being trimmed. Blocking master client until trim job is done.", s)
			u.held = &heldStream{slot: s}
			return true
		}
	}
	return false
}

// ReleaseStream lets the master's stream go on when its wait is over.
func (u *Upstream) ReleaseStream() {
	held := u.held
	if held == nil {
		return
	}
	if paused, _ := u.executor.ClientPause(); paused {
		return
	}
	if doomed := u.executor.Trimming(); !held.paused && doomed != nil && doomed.Has(held.slot) {
		return
	}
	u.held = nil
	if !held.paused {
		u.Logf(cluster.LevelNotice, "Unblocking master client after active trim is completed")
	}
	if err := u.Apply(held.bytes); err != nil {
		u.Link.Lost(u.Clock.Mono.Ms(), err.Error())
	}
}
