package command

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/access"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/replication"
)

// These commands are special cases in the checks below.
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

// Execute runs one command. argv must not be empty and is not retained. The client must be neither blocked nor closing. On return the reply
// is in c.Out, unless the command blocked.
func (e *Engine) Execute(cl *Client, argv [][]byte) {
	c := cl.conn()
	c.Argv = argv
	c.LastActive = e.clock.Now
	e.run(c)
	if e.clock.CatchUp() {
		e.keepExpired()
	}
	e.serveReady()
}

// EmptyLine reports that a client has sent an empty line, which is no command.
func (e *Engine) EmptyLine(cl *Client) { e.downstream.Keepalive(cl.conn()) }

// run runs c.Argv. A command that blocks is finished when its client is unblocked.
func (e *Engine) run(c *client.Conn) {
	start := len(c.Out)
	e.clients.Current = c
	c.Slot, c.ReplyStart = client.NoSlot, start
	wasReplica, offset := c.IsReplica(), e.downstream.Backlog.Offset
	e.process(c)
	if wasReplica && len(c.Out) > start && c.Cmd != cmdReplconf { // an ACK has no reply, but may release the stream
		e.downstream.RefuseReply(c, start)
	}
	e.clients.Current = nil
	before, selected := e.downstream.Backlog.Offset, e.downstream.Selected
	e.propagation.Commit()
	waits := c.Wait != nil && c.Wait.Acks != nil // the GETACK of a WAIT is no write of the client
	if e.downstream.Backlog.Offset != offset && !waits {
		c.WriteOffset = e.downstream.Backlog.Offset
	}
	if e.downstream.Backlog.Offset != before && !e.clients.Resumed { // Redis propagates a woken command after it has forgotten the slot
		e.stats.Slots.CountStream(c, e.downstream.Backlog.Offset-before, !selected && e.downstream.Selected, e.downstream.Receivers())
	}
	if c.Wait == nil {
		e.stats.Slots.CountRequest(c)
		e.finish(c, start)
	}
	e.clients.FlushPushes(c)
	if len(c.Out) > 0 || c.Closing() {
		e.clients.Touch(c)
	}
}

// finish mirrors networking.c:resetClient: it clears the per-command state.
func (e *Engine) finish(c *client.Conn, start int) {
	if c.Cmd != cmdAsking && !c.Has(client.InMulti) {
		c.Flags &^= client.Asking
	}
	if c.Tracking != nil && !c.Has(client.InMulti) && (c.Cmd == nil || c.Cmd.Parent != cmdClient) {
		c.Tracking.Caching = false
	}
	if c.Has(client.ReplyOff | client.ReplySkip) {
		c.Out = c.Out[:min(start, len(c.Out))]
	}
	c.Flags &^= client.ReplySkip
	if c.Has(client.ReplySkipNext) {
		c.Flags = c.Flags&^client.ReplySkipNext | client.ReplySkip
	}
	c.Argv = nil
}

// process mirrors server.c:processCommand; the checks are in its order.
func (e *Engine) process(c *client.Conn) {
	argv := c.Argv
	cmd := e.env.CommandAfter(c.LastCmd, argv)
	c.Cmd, c.LastCmd = cmd, cmd
	if cmd == nil && e.Config.TestModule() && table.IsOption(argv[0], "slotdiff.replicate") {
		cmd = cmdReplicate
		c.Cmd, c.LastCmd = cmd, cmd
	}
	if cmd == nil {
		if table.IsOption(argv[0], "host:") || table.IsOption(argv[0], "post") {
			// Mirrors server.c:securityWarningCommand, a web browser's request.
			e.env.Logf(cluster.LevelWarning, "Possible SECURITY ATTACK detected: %s speaks HTTP. Connection aborted.", c.Peer)
			c.Flags |= client.CloseNow
			return
		}
		e.reject(c, "ERR "+e.env.UnknownCommand(argv))
		return
	}
	if !cmd.ArityOK(len(argv)) {
		e.reject(c, "ERR "+cmd.WrongArity())
		return
	}
	e.stats.Slots.Assign(c)
	if cmd.Has(table.Protected) && !e.protectedAllowed(c, cmd) {
		return
	}
	if e.users.NeedsAuth(c) && !cmd.Has(table.NoAuth) {
		e.reject(c, "NOAUTH Authentication required.")
		return
	}
	if c.Has(client.InMulti) && cmd.Has(table.NoMulti) {
		e.reject(c, "ERR Command not allowed inside a transaction")
		return
	}
	flags := e.scripts.CommandFlags(cmd, argv)
	if text := e.users.Check(c, access.Context(c)); text != "" {
		e.reject(c, "NOPERM "+text)
		return
	}
	var keys []table.Key
	if cmd.Routed() || cmd == cmdExec {
		if cmd != cmdExec {
			c.KeyBuf = cmd.RoutingKeys(argv, c.KeyBuf)
			keys = c.KeyBuf
		}
		if r := e.route(c, cmd, flags, keys); r.Kind != cluster.RouteServe && !e.env.Standalone {
			if cmd == cmdExec {
				e.discardTransaction(c)
			} else {
				c.FlagTransaction()
			}
			e.stats.Of(cmd).Rejected++
			start := len(c.Out)
			c.Out = append(c.Out, '-')
			c.Out = append(r.AppendError(c.Out), '\r', '\n')
			e.stats.CountError(c.Out[start:])
			return
		}
	}
	if e.oomRefuses(c, cmd, flags) {
		e.reject(c, oomText)
		return
	}
	if text := e.persistence.diskRefuses(); text != "" && cmd == cmdPing {
		e.reject(c, text)
		return
	}
	if text := e.roleRefuses(c, cmd, flags); text != "" {
		e.reject(c, text)
		return
	}
	if c.Proto == 2 && c.Subscriptions() > 0 && !slices.Contains(allowedInPubSub, cmd) {
		e.reject(c, "ERR Can't execute '"+cmd.Name+"': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context")
		return
	}
	stale := flags&table.Stale != 0 && !(cmd == cmdExec && c.QueueLacks&table.Stale != 0)
	if !stale && e.upstream.RefusesStale() {
		e.reject(c, "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.")
		return
	}
	if e.persistence.loading.on && !runsWhileLoading(c) || e.longSyncRefuses(c) {
		e.reject(c, "LOADING Redis is loading the dataset in memory")
		return
	}
	if e.lua.running != nil && !cmd.Has(table.AllowBusy) {
		e.reject(c, e.busyText())
		return
	}
	mayReplicate := flags&(table.Write|table.MayReplicate) != 0 ||
		cmd == cmdExec && c.QueueFlags&(table.Write|table.MayReplicate) != 0
	if c.CountsAsReplica() && (mayReplicate || flags&table.ReadOnly != 0) {
		e.reject(c, "ERR Replica can't interact with the keyspace")
		return
	}
	if e.paused(mayReplicate) && !c.CountsAsReplica() {
		e.blocking.postpone(c)
		return
	}
	if c.Has(client.InMulti) && !slices.Contains(runInMulti, cmd) {
		c.Queue(keys, flags)
		c.Out = append(c.Out, "+QUEUED\r\n"...)
		return
	}
	e.call(c)
}

// roleRefuses returns the error text if the node cannot accept this write now, or "".
func (e *Engine) roleRefuses(c *client.Conn, cmd *table.Command, flags table.Flag) string {
	writes := flags&table.Write != 0 || cmd == cmdExec && c.QueueFlags&table.Write != 0
	switch {
	case !writes:
	case e.persistence.diskRefuses() != "":
		return e.persistence.diskRefuses()
	case e.upstream.Following() != nil && e.settings.ReplicaReadOnly:
		return "READONLY You can't write against a read only replica."
	case e.downstream.TooFew():
		return replication.TooFewReplicas
	}
	return ""
}

// call runs c.Cmd. Mirrors the statistics of server.c:call.
func (e *Engine) call(c *client.Conn) {
	h := e.handlers[c.Cmd.ID]

	script := c.Cmd.Has(table.SkipMonitor)
	if script { // monitors see a script before the commands that it calls
		e.feedMonitors(c)
	}
	c.CPUSlot = c.Slot
	if e.clients.Depth > 0 && !c.Cmd.Has(table.Blocking) {
		c.CPUSlot = client.NoSlot // its time is charged to the transaction or script
	}
	e.clients.Depth++
	start, began := len(c.Out), e.env.Gauges.Micros()
	if h == nil {
		c.Err("ERR slotnode does not execute '" + c.Cmd.Name + "': " + refusal(c.Cmd))
	} else {
		e.invoke(c, h)
	}
	e.clients.Depth--
	if e.debug.assertSizes {
		e.stats.AssertKeySizes(c)
	}
	e.propagation.End(c.Argv)
	if r := e.clients.Current; r != nil && r.Tracking != nil && c.Cmd.Has(table.ReadOnly) && !c.Cmd.Has(table.SkipMonitor) { // not EVAL_RO
		e.tracking.RememberKeys(r, c)
	}
	failed := len(c.Out) > start && c.Out[start] == '-'
	if c.Wait == nil {
		micros := e.env.Gauges.Micros() - began
		e.stats.RecordDuration(c, e.stats.CountCall(c, failed), micros)
		if e.clients.Depth == 0 {
			e.clock.Spend(micros)
		}
		if e.stats.TracksHotkeys() {
			e.stats.RecordHotkeys(c, micros, len(c.Out)-start)
		}
	}
	if !script {
		e.feedMonitors(c)
	}
	e.stats.Slots.CountReply(c)
	if failed && !c.Has(client.ErrorCounted) {
		e.stats.CountError(c.Out[start:])
	}
	c.Flags &^= client.ErrorCounted
}

// invoke runs a handler. Values that it may modify in place are first unshared from any snapshot.
func (e *Engine) invoke(c *client.Conn, h boundHandler) {
	e.propagation.Begin()
	e.DB.Access.Quiet = e.clients.Current != nil && e.clients.Current.Has(client.NoTouch) && c.Cmd != cmdTouch
	if c.Cmd.Has(table.Write) && e.DB.Shared() {
		for _, k := range c.Cmd.Keys(c.Argv, nil) {
			e.DB.Change(c.Argv[k.Pos])
		}
	}
	if e.upstream.Master != nil && !c.MustObey() && c.Cmd.Has(table.Write) {
		e.writeOnReplica(c, h)
		return
	}
	h(c)
}

// reject refuses a command before it ran. Mirrors server.c:rejectCommand.
func (e *Engine) reject(c *client.Conn, text string) {
	c.FlagTransaction()
	if c.Cmd != nil {
		e.stats.Of(c.Cmd).Rejected++
	}
	if c.Cmd == cmdExec {
		e.discardTransaction(c)
		// Redis adds "ERR " only where it replies with the text itself.
		text = "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(text, "ERR ")
	}
	start := len(c.Out)
	c.Err(text)
	e.stats.CountError(c.Out[start:])
}

// protectedAllowed mirrors server.c:allowProtectedAction. It replies with the error if it returns false.
func (e *Engine) protectedAllowed(c *client.Conn, cmd *table.Command) bool {
	name, option, mode := "DEBUG", "enable-debug-command", e.settings.EnableDebugCommand
	if cmd != cmdDebug {
		name, option, mode = "MODULE", "enable-module-command", e.settings.EnableModuleCommand
	}
	switch mode {
	case "yes":
		return true
	case "local":
		if c.IsLocal() {
			return true
		}
	}
	e.reject(c, "ERR "+name+" command not allowed. If the "+option+" option is set to \"local\", "+
		"you can run it from a local connection, otherwise you need to set this option "+
		"in the configuration file, and then restart the server.")
	return false
}
