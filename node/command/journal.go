package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// AppendState appends to b the commands that make all keys but those that are about to go with their slots, and the functions.
func (e *Engine) AppendState(b []byte) []byte {
	b = AppendLibraries(b, e.functions.sources())
	doomed := e.moves.Doomed()
	e.DB.Each(e.now, func(o *store.Object) {
		if doomed.Empty() || !doomed.Has(slot.Of([]byte(o.Key()))) {
			b = AppendObject(b, o)
		}
	})
	return b
}

// wordsPerCommand bounds a command of the log (server.h:AOF_REWRITE_ITEMS_PER_CMD).
const wordsPerCommand = 64

// AppendLibraries appends the commands that make libraries of functions.
func AppendLibraries(b []byte, sources [][]byte) []byte {
	for _, s := range sources {
		b = resp.AppendCommand(b, []byte("FUNCTION"), []byte("LOAD"), s)
	}
	return b
}

// AppendObject appends the commands that make a key that is not there.
// Mirrors aof.c:rewriteObject.
func AppendObject(b []byte, o *store.Object) []byte {
	if o.Kind == store.Stream {
		return resp.AppendCommand(b, []byte("RESTORE"), []byte(o.Key()), strconv.AppendInt(nil, o.Expire(), 10),
			rdb.NewEncoder().AppendDump(nil, o), []byte("ABSTTL"))
	}
	var name string
	var words [][]byte
	switch o.Kind {
	case store.String:
		if when := o.Expire(); when != 0 {
			return resp.AppendCommand(b, []byte("SET"), []byte(o.Key()), o.Str, []byte("PXAT"), strconv.AppendInt(nil, when, 10))
		}
		return resp.AppendCommand(b, []byte("SET"), []byte(o.Key()), o.Str)
	case store.List:
		name, words = "RPUSH", o.Slice(0, o.Len())
	case store.Set:
		name = "SADD"
		o.Dict.All(func(member string, _ []byte) { words = append(words, []byte(member)) })
	case store.Hash:
		if o.NextField() != 0 {
			return appendExpire(appendTimedHash(b, o), o)
		}
		name = "HSET"
		o.Dict.All(func(field string, value []byte) { words = append(words, []byte(field), value) })
	case store.SortedSet:
		name = "ZADD"
		for _, m := range o.ZSet.All() {
			words = append(words, strconv.AppendFloat(nil, m.Score, 'g', 17, 64), []byte(m.Member))
		}
	}
	for some := range slices.Chunk(words, wordsPerCommand) {
		b = resp.AppendCommand(b, slices.Concat([][]byte{[]byte(name), []byte(o.Key())}, some)...)
	}
	return appendExpire(b, o)
}

func appendExpire(b []byte, o *store.Object) []byte {
	if when := o.Expire(); when != 0 {
		b = resp.AppendCommandStrings(b, "PEXPIREAT", o.Key(), strconv.FormatInt(when, 10))
	}
	return b
}

// appendTimedHash appends what makes a hash some of whose fields have a time to live. Mirrors aof.c:rewriteHashObject.
func appendTimedHash(b []byte, o *store.Object) []byte {
	for i := range o.Dict.Len() {
		field, value := o.Dict.At(i)
		b = resp.AppendCommand(b, []byte("HSET"), []byte(o.Key()), []byte(field), value)
		if when := o.Dict.TimeAt(i); when != 0 {
			b = resp.AppendCommandStrings(b, "HPEXPIREAT", o.Key(), strconv.FormatInt(when, 10), "FIELDS", "1", field)
		}
	}
	return b
}

// Replay runs a command of a log or of a master: no client sent it, so it is not routed, checked or counted, and
// an error that it replies with is logged, as Redis does. For it no key has expired: a later command says when one has. The error is
// that of a log that this node cannot run.
func (e *Engine) Replay(argv [][]byte) error {
	return e.replay(e.commandOf(argv), argv)
}

func (e *Engine) replay(cmd *table.Command, argv [][]byte) error {
	if err := replayable(cmd, argv); err != nil {
		return err
	}
	if cmd == cmdSet && len(argv) == 3 && e.events == 0 && !e.DB.Limits.Frequency {
		e.replaySet(argv)
		return nil
	}
	keep := e.DB.KeepExpired
	e.DB.KeepExpired, e.DB.ShowExpired = true, true
	defer func() { e.DB.KeepExpired, e.DB.ShowExpired = keep, false }()
	c := e.player
	if c == nil {
		c = &Client{}
	}
	e.player = nil
	*c = Client{resp: 2, authenticated: true, user: e.users["default"], cmd: cmd, argv: argv, Out: c.Out[:0], keyBuf: c.keyBuf}
	e.invoke(c, e.handlerOf(cmd))
	e.record(argv)
	e.serveWaiting()
	if len(c.Out) > 0 && c.Out[0] == '-' {
		if err := e.failedReplay(c); err != nil {
			return err
		}
	}
	if !c.listed && c.watched == nil && c.subscriptions() == 0 && cap(c.Out) <= maxKeptOut { // else something refers to it
		e.player = c
	}
	return nil
}

// replaySet does what is left of SET where it has no options, no client and no error. Most of what is replayed is that, where keys are small.
func (e *Engine) replaySet(argv [][]byte) {
	e.journal.changed, e.journal.instead = false, false
	e.putString(argv[1], argv[2], 0)
	e.record(argv)
	e.serveWaiting()
}

// CheckReplay says what Replay would say of a command without running it.
func (e *Engine) CheckReplay(argv [][]byte) error { return replayable(e.commandOf(argv), argv) }

// needConnection are the commands after which the node keeps sending to their client. A replayed command has none.
var needConnection = []*table.Command{
	table.LookupName("sync"), table.LookupName("psync"), table.LookupName("monitor"), table.LookupName("client|tracking"),
}

func replayable(cmd *table.Command, argv [][]byte) error {
	switch {
	case cmd == nil:
		return UnknownReplay(argv[0])
	case byCommand[cmd.ID] == nil || cmd.Has(table.Blocking) || !cmd.ArityOK(len(argv)) || slices.Contains(needConnection, cmd):
		return errReplay(cmd.Name)
	}
	return nil
}

// failedReplay logs the error that a replayed command was answered with. The directive propagation-error-behavior may make it the end of
// the node, which is the error. Mirrors networking.c:afterErrorReply.
func (e *Engine) failedReplay(c *Client) error {
	if e.standalone && string(c.Out) == "-"+noSuchDB+"\r\n" {
		return errOtherDB(c.cmd)
	}
	from, to, fatal := "server", "AOF-loading-client", e.Config.Text("propagation-error-behavior")
	panics := fatal == "panic"
	if e.applying {
		from, to, panics = "replica", "master", fatal != "ignore" && e.Config.Bool("replica-read-only")
	}
	e.stats.unexpected++
	e.logf(cluster.LevelWarning, "== CRITICAL == This %s is sending an error to its %s: '%s' after processing the command '%s'",
		from, to, strings.TrimRight(string(c.Out[1:]), "\r\n"), c.cmd.Name)
	if !panics {
		return nil
	}
	return FatalReplay(fmt.Sprintf("This %s panicked sending an error to its %s after processing the command '%s'", from, to, c.cmd.Name))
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

// Reconcile brings the loaded keys and the slot table together: slots of nobody are claimed, keys
// in slots of others go. Mirrors cluster.c:verifyClusterConfigWithData; there is one database.
func (e *Engine) Reconcile() {
	if _, err := e.Cluster.Do(e.steady, cluster.Claim{Populated: e.DB.Populated()}); err != nil {
		panic(err) // the driver's time went backwards: our bug
	}
}
