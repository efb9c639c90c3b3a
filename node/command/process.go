package command

import (
	"bytes"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// handler runs a command that passed all checks; c.argv and c.cmd are its.
type handler func(e *Engine, c *Client)

// handlers by full command name. Filled by the files of this package.
var handlers = map[string]handler{}

// byCommand is handlers by the ID of their command, nil where there is none.
var byCommand = make([]handler, table.IDs)

func register(m map[string]handler) {
	for name, h := range m {
		cmd := table.LookupName(name)
		if cmd == nil {
			panic("node/command: no command " + name)
		}
		if handlers[name] != nil {
			panic("node/command: two handlers of " + name)
		}
		handlers[name] = h
		byCommand[cmd.ID] = h
	}
}

// The commands that the order of checks names.
var (
	cmdExec         = table.LookupName("exec")
	cmdDiscard      = table.LookupName("discard")
	cmdMulti        = table.LookupName("multi")
	cmdWatch        = table.LookupName("watch")
	cmdQuit         = table.LookupName("quit")
	cmdReset        = table.LookupName("reset")
	cmdAsking       = table.LookupName("asking")
	cmdMigrate      = table.LookupName("migrate")
	cmdPing         = table.LookupName("ping")
	cmdDebug        = table.LookupName("debug")
	cmdSet          = table.LookupName("set")
	cmdReplconf     = table.LookupName("replconf")
	cmdTouch        = table.LookupName("touch")
	cmdClient       = table.LookupName("client")
	allowedInPubSub = []*table.Command{
		table.LookupName("ping"), table.LookupName("subscribe"), table.LookupName("ssubscribe"),
		table.LookupName("unsubscribe"), table.LookupName("sunsubscribe"), table.LookupName("psubscribe"),
		table.LookupName("punsubscribe"), cmdQuit, cmdReset,
	}
	runInMulti = []*table.Command{cmdExec, cmdDiscard, cmdMulti, cmdWatch, cmdQuit, cmdReset}
)

// Execute runs one command; argv is not empty and is not kept. The client must
// be neither blocked nor closing. The reply is in c.Out when Execute returns,
// unless the client is blocked then.
func (e *Engine) Execute(c *Client, argv [][]byte) {
	c.argv = argv
	c.lastActive = e.now
	e.run(c)
	if e.ran >= 1000 {
		e.nowUS, e.ran = e.nowUS+e.ran, 0 // what comes next sees that time has passed; the cluster goes by turns
		e.now = e.nowUS / 1000
		e.keepExpired()
	}
	e.serveWaiting()
}

// run runs c.argv. A command that blocks ends when its client is unblocked.
func (e *Engine) run(c *Client) {
	start := len(c.Out)
	e.running = c
	c.slot, c.replyStart = noSlot, start
	wasReplica, offset := c.Replica(), e.history.Offset
	e.process(c)
	if wasReplica && len(c.Out) > start && c.cmd != cmdReplconf { // an ACK has no reply, but may release the stream
		e.refuseReply(c, start)
	}
	e.running = nil
	before, selected := e.history.Offset, e.selected
	e.commit()
	if e.history.Offset != offset {
		c.wrote = e.history.Offset
	}
	if e.history.Offset != before && !e.repeats { // Redis propagates a woken command after it has forgotten the slot
		e.countStream(c, e.history.Offset-before, selected)
	}
	if c.blocked == nil {
		e.countRequest(c)
		e.finish(c, start)
	}
	c.Out = append(c.Out, e.later...)
	e.later = e.later[:0]
	if len(c.Out) > 0 || c.Closing() {
		e.touch(c)
	}
}

// finish mirrors networking.c:resetClient: it ends what lasts for one command.
func (e *Engine) finish(c *Client, start int) {
	if c.cmd != cmdAsking && !c.has(inMulti) {
		c.flags &^= asking
	}
	if c.tracks != nil && !c.has(inMulti) && (c.cmd == nil || c.cmd.Parent != cmdClient) {
		c.tracks.caching = false
	}
	if c.has(replyOff | replySkip) {
		c.Out = c.Out[:min(start, len(c.Out))]
	}
	c.flags &^= replySkip
	if c.has(replySkipNext) {
		c.flags = c.flags&^replySkipNext | replySkip
	}
	c.argv = nil
}

// process mirrors server.c:processCommand; the checks are in its order.
func (e *Engine) process(c *Client) {
	argv := c.argv
	cmd := e.commandAfter(c.lastCmd, argv)
	c.cmd, c.lastCmd = cmd, cmd
	if cmd == nil && e.Config.TestModule() && table.IsOption(argv[0], "slotdiff.replicate") {
		cmd = cmdReplicate
		c.cmd, c.lastCmd = cmd, cmd
	}
	if cmd == nil {
		if table.IsOption(argv[0], "host:") || table.IsOption(argv[0], "post") {
			// Mirrors server.c:securityWarningCommand, a web browser's request.
			e.logf(cluster.LevelWarning, "Possible SECURITY ATTACK detected: %s speaks HTTP. Connection aborted.", c.Peer)
			c.flags |= closeNow
			return
		}
		e.reject(c, "ERR "+e.unknown(argv))
		return
	}
	if !cmd.ArityOK(len(argv)) {
		e.reject(c, "ERR "+cmd.WrongArity())
		return
	}
	e.entered(c)
	if cmd.Has(table.Protected) && !e.protectedAllowed(c, cmd) {
		return
	}
	if e.Unauthenticated(c) && !cmd.Has(table.NoAuth) {
		e.reject(c, "NOAUTH Authentication required.")
		return
	}
	if c.has(inMulti) && cmd.Has(table.NoMulti) {
		e.reject(c, "ERR Command not allowed inside a transaction")
		return
	}
	flags := e.flagsOf(cmd, argv)
	if text := e.denied(c, c.context()); text != "" {
		e.reject(c, "NOPERM "+text)
		return
	}
	var keys []table.Key
	if cmd.Routed() || cmd == cmdExec {
		if cmd != cmdExec {
			c.keyBuf = cmd.RoutingKeys(argv, c.keyBuf)
			keys = c.keyBuf
		}
		if r := e.route(c, cmd, flags, keys); r.Kind != cluster.RouteServe && !e.standalone {
			if cmd == cmdExec {
				e.discardTransaction(c)
			} else {
				c.flagTransaction()
			}
			e.count(cmd).rejected++
			start := len(c.Out)
			c.Out = append(c.Out, '-')
			c.Out = append(r.AppendError(c.Out), '\r', '\n')
			e.countError(c.Out[start:])
			return
		}
	}
	if e.oomRefuses(c, cmd, flags) {
		e.reject(c, oomText)
		return
	}
	if text := e.diskRefuses(); text != "" && cmd == cmdPing {
		e.reject(c, text)
		return
	}
	if text := e.roleRefuses(c, cmd, flags); text != "" {
		e.reject(c, text)
		return
	}
	if c.resp == 2 && c.subscriptions() > 0 && !slices.Contains(allowedInPubSub, cmd) {
		e.reject(c, "ERR Can't execute '"+cmd.Name+"': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context")
		return
	}
	stale := flags&table.Stale != 0 && !(cmd == cmdExec && c.queueLacks&table.Stale != 0)
	if !stale && e.refusesStale() {
		e.reject(c, "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.")
		return
	}
	if e.loading.on && !c.runsWhileLoading() {
		e.reject(c, "LOADING Redis is loading the dataset in memory")
		return
	}
	if e.script != nil && !cmd.Has(table.AllowBusy) {
		e.reject(c, e.busyText())
		return
	}
	mayReplicate := flags&(table.Write|table.MayReplicate) != 0 ||
		cmd == cmdExec && c.queueFlags&(table.Write|table.MayReplicate) != 0
	if c.Replica() && (mayReplicate || flags&table.ReadOnly != 0) {
		e.reject(c, "ERR Replica can't interact with the keyspace")
		return
	}
	if e.paused(mayReplicate) && !c.Replica() {
		e.postpone(c)
		return
	}
	if c.has(inMulti) && !slices.Contains(runInMulti, cmd) {
		c.queue(keys, flags)
		c.Out = append(c.Out, "+QUEUED\r\n"...)
		return
	}
	e.call(c)
}

// roleRefuses says why a write may not run on this node as it is.
func (e *Engine) roleRefuses(c *Client, cmd *table.Command, flags table.Flag) string {
	writes := flags&table.Write != 0 || cmd == cmdExec && c.queueFlags&table.Write != 0
	switch {
	case !writes:
	case e.diskRefuses() != "":
		return e.diskRefuses()
	case e.following() != nil && e.Config.Bool("replica-read-only"):
		return "READONLY You can't write against a read only replica."
	case e.lacksReplicas():
		return noReplicasText
	}
	return ""
}

// call runs c.cmd. Mirrors server.c:call as far as statistics go.
func (e *Engine) call(c *Client) {
	h := e.handlerOf(c.cmd)
	if h == nil && c.cmd.Parent != nil && strings.HasSuffix(c.cmd.Name, "|help") {
		h = containerHelp
	}
	script := c.cmd.Has(table.SkipMonitor)
	if script { // what it calls is told of after it
		e.monitored(c)
	}
	c.timed = c.slot
	if e.nested > 0 && !c.cmd.Has(table.Blocking) {
		c.timed = noSlot // its time is that of the transaction or script
	}
	e.nested++
	start, began := len(c.Out), e.gauges.Micros()
	if h == nil {
		c.err("ERR slotnode does not execute '" + c.cmd.Name + "': " + refusal(c.cmd))
	} else {
		e.invoke(c, h)
	}
	e.nested--
	if e.debugging.assertSizes {
		e.assertKeySizes(c)
	}
	e.record(c.argv)
	if r := e.running; r != nil && r.tracks != nil && c.cmd.Has(table.ReadOnly) && !c.cmd.Has(table.SkipMonitor) { // not what runs scripts
		e.tracking.rememberKeys(r, c)
	}
	failed := len(c.Out) > start && c.Out[start] == '-'
	if c.blocked == nil {
		micros := e.gauges.Micros() - began
		e.took(c, e.called(c, failed), micros)
		if e.nested == 0 {
			e.ran += micros
		}
		if e.hot != nil {
			e.noteHot(c, micros, len(c.Out)-start)
		}
	}
	if !script {
		e.monitored(c)
	}
	e.countReply(c)
	if failed && !c.has(errorCounted) {
		e.countError(c.Out[start:])
	}
	c.flags &^= errorCounted
}

// invoke runs a handler. Values that it may change in place are those of the DB alone from then on.
func (e *Engine) invoke(c *Client, h handler) {
	e.journal.changed, e.journal.instead = false, false
	e.DB.Access.Quiet = e.running != nil && e.running.has(noTouch) && c.cmd != cmdTouch
	if c.cmd.Has(table.Write) && e.DB.Shared() {
		for _, k := range c.cmd.Keys(c.argv, nil) {
			e.DB.Change(c.argv[k.Pos])
		}
	}
	if e.master != nil && !c.obeyed() && c.cmd.Has(table.Write) {
		e.writeOnReplica(c, h)
		return
	}
	h(e, c)
}

// INFO errorstats has so many codes at most. One more, and there are none until CONFIG RESETSTAT, but for a word that says so.
const (
	maxErrorCodes = 128
	noErrorCodes  = "ERRORSTATS_DISABLED"
)

// countError counts an error reply under its code, the first word. Mirrors server.c:incrementErrorCount.
func (e *Engine) countError(reply []byte) {
	e.stats.errors++
	code := []byte("ERR") // what has no code in its first 32 bytes
	if end := bytes.IndexByte(reply[:min(len(reply), 32)], ' '); end > 0 {
		code = reply[1:end]
	}
	switch by := e.stats.byError; {
	case by[noErrorCodes] > 0:
	case by[string(code)] > 0 || len(by) < maxErrorCodes:
		by[string(code)]++
	default:
		e.logf(cluster.LevelWarning, "Errorstats stopped adding new errors because the number of errors reached the limit, "+
			"may be misuse of lua error_reply, please check INFO ERRORSTATS, this can be re-enabled via CONFIG RESETSTAT.")
		e.logf(cluster.LevelWarning, "Current errors code list: %s", strings.Join(sortedNames(by), ", "))
		e.stats.byError = map[string]int64{noErrorCodes: 1}
	}
}

// called counts a command that ran to its end.
func (e *Engine) called(c *Client, failed bool) *calls {
	n := e.count(c.cmd)
	n.calls++
	n.failed += int64(b2i(failed))
	if c.has(inScript) && e.running != nil {
		c = e.running
	}
	c.commands++
	e.stats.commands++
	return n
}

// containerHelp answers X HELP with the recorded lines.
func containerHelp(_ *Engine, c *Client) { c.lines(table.Help(c.cmd.Parent.Name)) }

// reject refuses a command before it ran. Mirrors server.c:rejectCommand.
func (e *Engine) reject(c *Client, text string) {
	c.flagTransaction()
	if c.cmd != nil {
		e.count(c.cmd).rejected++
	}
	if c.cmd == cmdExec {
		e.discardTransaction(c)
		// Redis adds "ERR " only where it replies with the text itself.
		text = "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(text, "ERR ")
	}
	start := len(c.Out)
	c.err(text)
	e.countError(c.Out[start:])
}

// protectedAllowed mirrors server.c:allowProtectedAction; the reply is given
// when it refuses.
func (e *Engine) protectedAllowed(c *Client, cmd *table.Command) bool {
	name, option := "DEBUG", "enable-debug-command"
	if cmd != cmdDebug {
		name, option = "MODULE", "enable-module-command"
	}
	switch e.Config.Text(option) {
	case "yes":
		return true
	case "local":
		if c.isLocal() {
			return true
		}
	}
	e.reject(c, "ERR "+name+" command not allowed. If the "+option+" option is set to \"local\", "+
		"you can run it from a local connection, otherwise you need to set this option "+
		"in the configuration file, and then restart the server.")
	return false
}

// cloneArgs copies an argument vector into memory of its own.
func cloneArgs(argv [][]byte) [][]byte {
	out := make([][]byte, len(argv))
	for i, a := range argv {
		out[i] = bytes.Clone(a)
		if out[i] == nil {
			out[i] = []byte{}
		}
	}
	return out
}
