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

// errDiverged means that this node cannot continue the replication stream.
var errDiverged = errors.New("a command of the master does not run here")

// CutStream discards any partially received command or transaction. The stream resumes after the last applied command, or at a new
// position. A stream that was held cannot be resumed, because Redis does not cache a blocked master (networking.c:freeClient).
func (u *Upstream) CutStream() {
	u.Link.Uncached = u.Link.Uncached || u.held != nil
	u.stream, u.held = nil, nil
}

// Apply executes bytes of the master's replication stream and forwards them unchanged to this node's replicas. Only complete transactions
// are forwarded, so that those replicas are never ahead. After an error the data has diverged and needs a full resync.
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
				if len(u.downstream.Replicas) == 0 { // replicas would share these bytes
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
				u.downstream.propagation.Commit() // now, or a promotion would make the commands this node's own writes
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

// applyOne runs one command of the stream. A transaction's commands are queued until its EXEC.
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
		if in.aborted {
			run, in.aborted = nil, false
		}
		in.open, in.queued = false, nil
		for _, q := range run {
			if err := u.executor.Execute(q); err != nil {
				return err
			}
		}
	case in.open && u.executor.Rejects(argv):
		in.aborted = true
	case in.open:
		in.queued = append(in.queued, client.CloneArgs(argv))
	case word == "ping", word == "select" && len(argv) == 2 && string(argv[1]) == "0":
	case word == "replconf":
		u.ackDue = true // the ACK's offset includes this command
	default:
		return u.executor.Execute(argv)
	}
	return nil
}

// TakeAck reports whether the master has requested an ACK since the last call.
func (u *Upstream) TakeAck() bool {
	due := u.ackDue
	u.ackDue = false
	return due
}

// Unread returns how many bytes of the stream were received but not yet applied.
func (u *Upstream) Unread() int64 {
	if u.held != nil {
		return int64(len(u.held.bytes))
	}
	if u.stream == nil {
		return 0
	}
	return int64(len(u.stream.begun) + len(u.stream.Buffered()))
}

// heldStream is the part of the master's stream that waits for CLIENT PAUSE to end, or for a slot to be trimmed.
type heldStream struct {
	paused bool
	slot   uint16
	bytes  []byte
}

// holdStream reports whether a command from the master, and all after it, must wait. It waits during CLIENT PAUSE, or if it writes to a
// slot under active trimming, which would delete the new keys too. That happens when a slot migrates back soon.
func (u *Upstream) holdStream(argv [][]byte) bool {
	if paused, writeOnly := u.executor.ClientPause(); paused {
		if cmd := table.Lookup(argv); !writeOnly || cmd != nil && cmd.Flags&(table.Write|table.MayReplicate) != 0 {
			u.held = &heldStream{paused: true}
			return true
		}
	}
	trimming := u.executor.Trimming()
	if trimming == nil {
		return false
	}
	cmd := table.Lookup(argv)
	if cmd == nil || !cmd.Has(table.Write) {
		return false
	}

	for _, k := range cmd.RoutingKeys(argv, nil) {
		if s := slot.Of(argv[k.Pos]); trimming.Has(s) {
			u.Logf(cluster.LevelWarning, "The master writes to slot %d, whose old keys are still being trimmed. Blocking master client until trim job is done.", s)
			u.held = &heldStream{slot: s}
			return true
		}
	}
	return false
}

// Held reports whether the master's stream waits. Redis counts the master as a blocked client then.
func (u *Upstream) Held() bool { return u.held != nil }

// ReleaseStream applies the held stream once its wait is over.
func (u *Upstream) ReleaseStream() {
	held := u.held
	if held == nil {
		return
	}
	if paused, _ := u.executor.ClientPause(); paused {
		return
	}
	if trimming := u.executor.Trimming(); !held.paused && trimming != nil && trimming.Has(held.slot) {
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
