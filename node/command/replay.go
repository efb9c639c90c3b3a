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
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
)

// replayer runs the commands of an append-only file, a master or the source of a slot migration.
type replayer struct {
	// conn is reused from one command to the next. It is nil before the first and while one runs.
	conn *client.Conn
	// fromMaster is set while the command comes from another node.
	fromMaster      bool
	lastDiskWarning clock.Mono
}

// Replay runs a command of a log or of a master: no client sent it, so it is not routed, checked or counted, and
// an error that it replies with is logged, as Redis does. For it no key has expired: a later command says when one has. The error is
// that of a log that this node cannot run.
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
		if err := e.failedReplay(c); err != nil {
			return err
		}
	}
	if !c.Touched() && c.Watched == nil && c.Subscriptions() == 0 && cap(c.Out) <= maxKeptOut { // else something refers to it
		e.replayer.conn = c
	}
	return nil
}

// replaySet does what is left of SET where it has no options, no client and no error. Most of what is replayed is that, where keys are small.
func (e *Engine) replaySet(argv [][]byte) {
	e.propagation.Begin()
	e.keys.PutString(argv[1], argv[2], 0)
	e.propagation.End(argv)
	e.serveReady()
}

// CheckReplay says what Replay would say of a command without running it.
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

// failedReplay logs the error that a replayed command was answered with. The directive propagation-error-behavior may make it the end of
// the node, which is the error. Mirrors networking.c:afterErrorReply.
func (e *Engine) failedReplay(c *client.Conn) error {
	if e.env.Standalone && string(c.Out) == "-"+datacmd.NoSuchDB+"\r\n" {
		return errOtherDB(c.Cmd)
	}
	from, to, fatal := "server", "AOF-loading-client", e.settings.PropagationErrorBehavior
	panics := fatal == "panic"
	if e.replayer.fromMaster {
		from, to, panics = "replica", "master", fatal != "ignore" && e.settings.ReplicaReadOnly
	}
	e.stats.UnexpectedErrors++
	e.env.Logf(cluster.LevelWarning, "== CRITICAL == This %s is sending an error to its %s: '%s' after processing the command '%s'",
		from, to, strings.TrimRight(string(c.Out[1:]), "\r\n"), c.Cmd.Name)
	if !panics {
		return nil
	}
	return FatalReplay(fmt.Sprintf("This %s panicked sending an error to its %s after processing the command '%s'", from, to, c.Cmd.Name))
}

// FatalReplay is why a node ends whose data is not that of its log or master, as the directives want it.
type FatalReplay string

func (f FatalReplay) Error() string { return string(f) }

// maxKeptOut is how much memory is kept for the replies to replayed commands, which nobody reads.
const maxKeptOut = 64 << 10

type errReplay string

func (e errReplay) Error() string {
	return "slotnode does not execute '" + string(e) + "' of an append-only file"
}

// UnknownReplay names a command of a log that no server has.
type UnknownReplay string

func (e UnknownReplay) Error() string { return "Unknown command '" + string(e) + "'" }

// applyCommand runs a command that changes the keyspace.
func (e *Engine) applyCommand(argv [][]byte) error {
	cmd := table.Lookup(argv)
	if cmd != nil && cmd.Has(table.PubSub) && !e.env.Standalone {
		return nil // the bus has it too
	}
	run := cmd
	if e.Config.Renames() != nil {
		run = e.env.Command(argv)
	}
	if cmd != nil && cmd.Has(table.Write) {
		e.checkReplicaDisk()
	}
	began := e.env.Gauges.Micros()
	e.replayer.fromMaster = true
	err := e.replay(run, argv)
	e.replayer.fromMaster = false
	if fatal, is := errors.AsType[FatalReplay](err); is {
		panic(fatal)
	}
	if err == nil {
		e.stats.Applied(cmd, argv, e.env.Gauges.Micros()-began)
	}
	return err
}

// unloggedPause is how often a replica says that its writes are not on disk, in ms.
const unloggedPause = 10000

// checkReplicaDisk ends a replica that cannot write to its disk what its master sends, unless a directive says that it shall go on.
// Mirrors that part of server.c:processCommand.
func (e *Engine) checkReplicaDisk() {
	if e.persistence.diskRefuses() == "" {
		return
	}
	if !e.settings.ReplicaIgnoreDiskWriteErrors {
		panic(FatalReplay("Replica was unable to write command to disk."))
	}
	if e.clock.Mono > e.replayer.lastDiskWarning+unloggedPause {
		e.replayer.lastDiskWarning = e.clock.Mono
		e.env.Logf(cluster.LevelWarning, "Replica is applying a command even though it is unable to write to disk.")
	}
}
