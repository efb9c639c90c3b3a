package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
)

// replayer runs the commands of an append-only file, a master or the source of a slot migration.
type replayer struct {
	// conn is reused from one command to the next. It is nil before the first and while one runs.
	conn            *client.Conn
	from            origin // where the running command comes from
	lastDiskWarning clock.Mono
}

// origin is where a replayed command comes from.
type origin int

const (
	fromFile origin = iota
	fromMaster
	fromSource // the source of a slot migration
)

// Replay runs a command from the append-only file or a master. The command is not routed, checked or counted, and an error reply is logged,
// as in Redis. It sees expired keys, because a later command deletes them. An error means that this node cannot replay the file.
func (e *Engine) Replay(argv [][]byte) error {
	return e.replay(e.env.Command(argv), argv)
}

func (e *Engine) replay(cmd *table.Command, argv [][]byte) error {
	if err := e.replayable(cmd, argv); err != nil {
		return err
	}
	if cmd == cmdSet && len(argv) == 3 && e.settings.Events == 0 && !e.DB.Limits.Frequency {
		e.replaySet(argv)
		return nil
	}
	keep := e.DB.KeepExpired
	e.DB.KeepExpired, e.DB.ShowExpired = true, true
	defer func() { e.DB.KeepExpired, e.DB.ShowExpired = keep, false }()
	c := e.replayer.conn
	if c == nil {
		c = &client.Conn{}
	}
	e.replayer.conn = nil
	*c = client.Conn{Proto: 2, Authenticated: true, User: e.users.Default(), Cmd: cmd, Argv: argv, Out: c.Out[:0], KeyBuf: c.KeyBuf}
	e.invoke(c, e.handlers[cmd.ID])
	e.propagation.End(argv)
	e.serveReady()
	if len(c.Out) > 0 && c.Out[0] == '-' {
		if e.env.Standalone && string(c.Out) == "-"+datacmd.NoSuchDB+"\r\n" {
			return errOtherDB(c.Cmd)
		}
		text := strings.TrimRight(string(c.Out[1:]), "\r\n")
		if c.WasUnable && e.replayer.from == fromFile { // the writer of the file has executed it
			return fmt.Errorf("%w: %s", errReplay(cmd.Name), text)
		}
		if err := e.failedReplay(text, cmd.Name, e.replayer.from); err != nil {
			return err
		}
	}
	if !c.Touched() && c.Watched == nil && c.Subscriptions() == 0 && cap(c.Out) <= maxKeptOut { // otherwise it is still referenced
		e.replayer.conn = c
	}
	return nil
}

// replaySet is a fast path for SET without options, which dominates the replay of small keys.
func (e *Engine) replaySet(argv [][]byte) {
	e.propagation.Begin()
	e.keys.PutString(argv[1], argv[2], 0)
	e.propagation.End(argv)
	e.serveReady()
}

// CheckReplay returns the error that Replay would refuse a command with, without running it.
func (e *Engine) CheckReplay(argv [][]byte) error { return e.replayable(e.env.Command(argv), argv) }

// needConnection are the commands after which the node keeps sending to their client. A replayed command has none.
var needConnection = []*table.Command{
	table.LookupName("sync"), table.LookupName("psync"), table.LookupName("monitor"), table.LookupName("client|tracking"),
}

func (e *Engine) replayable(cmd *table.Command, argv [][]byte) error {
	switch {
	case cmd == nil:
		return UnknownReplay(argv[0])
	case e.handlers[cmd.ID] == nil || cmd.Has(table.Blocking) || !cmd.ArityOK(len(argv)) || slices.Contains(needConnection, cmd):
		return errReplay(cmd.Name)
	}
	return nil
}

// failedReplay logs the error reply of a replayed command. It returns an error if propagation-error-behavior makes that fatal, or if the command
// belongs to an import, which would otherwise complete without it. Mirrors networking.c:afterErrorReply.
func (e *Engine) failedReplay(text, command string, sender origin) error {
	if sender == fromSource {
		return &rejectedWrite{command, text}
	}
	from, to, fatal := "server", "AOF-loading-client", e.settings.PropagationErrorBehavior
	panics := fatal == "panic"
	if sender == fromMaster {
		from, to, panics = "replica", "master", fatal != "ignore" && e.settings.ReplicaReadOnly
	}
	e.stats.UnexpectedErrors++
	e.env.Logf(cluster.LevelWarning, "== CRITICAL == This %s is sending an error to its %s: '%s' after processing the command '%s'",
		from, to, text, command)
	if !panics {
		return nil
	}
	return FatalReplay(fmt.Sprintf("This %s panicked sending an error to its %s after processing the command '%s'", from, to, command))
}

// FatalReplay is an error that the configuration makes fatal: the node's data has diverged from its append-only file or master.
type FatalReplay string

func (f FatalReplay) Error() string { return string(f) }

// maxKeptOut limits the buffer kept for the discarded replies of replayed commands.
const maxKeptOut = 64 << 10

type errReplay string

func (e errReplay) Error() string {
	return "slotnode does not execute '" + string(e) + "' of an append-only file"
}

// UnknownReplay is the name of an unknown command in an append-only file.
type UnknownReplay string

func (e UnknownReplay) Error() string { return "Unknown command '" + string(e) + "'" }

// rejects returns the error text with which Redis would reject a command from another node before running it, and the command's name, or "". Mirrors
// server.c:commandCheckExistence and commandCheckArity.
func (e *Engine) rejects(argv [][]byte) (text, command string) {
	switch cmd := e.env.Command(argv); {
	case cmd == nil:
		return "unknown command '" + e.env.Redact(cstr.String(argv[0])) + "'", "<unknown>"
	case !cmd.ArityOK(len(argv)):
		return "wrong number of arguments for '" + cmd.Name + "' command", cmd.Name
	}
	return "", ""
}

// rejectsQueued reports whether Redis would reject a command in a master's transaction, and logs it if so.
func (e *Engine) rejectsQueued(argv [][]byte) bool {
	text, command := e.rejects(argv)
	if text == "" {
		return false
	}
	if err := e.failedReplay(text, command, fromMaster); err != nil {
		panic(err)
	}
	return true
}

// applyCommand runs a command from a master.
func (e *Engine) applyCommand(argv [][]byte) error { return e.applyFrom(fromMaster, argv) }

// applyFrom runs a command from another node. A master's stream goes on after a command that Redis would reject too.
func (e *Engine) applyFrom(sender origin, argv [][]byte) error {
	cmd := table.Lookup(argv)
	if cmd != nil && cmd.Has(table.PubSub) && !e.env.Standalone {
		return nil // the cluster bus delivers it too
	}
	run := cmd
	if e.Config.Renames() != nil {
		run = e.env.Command(argv)
	}
	if cmd != nil && cmd.Has(table.Write) && e.persistence.diskRefuses() != "" {
		if sender == fromSource {
			return &rejectedWrite{cmd.Name, e.persistence.diskRefuses()}
		}
		e.replicateWithoutDisk()
	}
	began := e.env.Gauges.Micros()
	e.replayer.from = sender
	err := e.replay(run, argv)
	e.replayer.from = fromFile
	if err == nil {
		e.stats.Applied(cmd, argv, e.env.Gauges.Micros()-began)
		return nil
	}
	if text, command := e.rejects(argv); text != "" {
		err = e.failedReplay(text, command, sender)
	}
	if fatal, is := errors.AsType[FatalReplay](err); is {
		panic(fatal)
	}
	return err
}

// diskWarningInterval is the interval between a replica's warnings that it cannot write to disk, in ms.
const diskWarningInterval = 10000

// replicateWithoutDisk is called if a replica cannot persist its master's write. It panics unless replica-ignore-disk-write-errors is set. Mirrors that
// part of server.c:processCommand.
func (e *Engine) replicateWithoutDisk() {
	if !e.settings.ReplicaIgnoreDiskWriteErrors {
		panic(FatalReplay("Replica was unable to write command to disk."))
	}
	if e.clock.Mono > e.replayer.lastDiskWarning+diskWarningInterval {
		e.replayer.lastDiskWarning = e.clock.Mono
		e.env.Logf(cluster.LevelWarning, "Replica is applying a command even though it is unable to write to disk.")
	}
}
