package command

import (
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/stats"
)

// discardTransaction mirrors multi.c:discardTransaction.
func (e *Engine) discardTransaction(c *client.Conn) {
	c.Queued, c.QueuedBytes, c.QueueFlags, c.QueueLacks = nil, 0, 0, 0
	c.Flags &^= client.InMulti | client.DirtyCAS | client.DirtyExec
	e.watchers.remove(c)
}

// exec mirrors multi.c:execCommand.
func exec(e *Engine, c *client.Conn) {
	if !c.Has(client.InMulti) {
		c.Err("ERR EXEC without MULTI")
		return
	}
	for k, wasExpired := range c.Watched {
		if !wasExpired && e.DB.Peek([]byte(k), e.clock.Now.Ms()) == nil && e.DB.Holds(k) {
			c.Flags |= client.DirtyCAS // the key has expired but is not deleted yet
		}
	}
	switch {
	case c.Has(client.DirtyExec):
		c.Err("EXECABORT Transaction discarded because of previous errors.")
		e.discardTransaction(c)
		return
	case c.Has(client.DirtyCAS):
		c.NullArray()
		e.discardTransaction(c)
		return
	}
	e.watchers.remove(c)
	c.Flags |= client.DenyBlocking
	run, argv := c.Queued, c.Argv
	for i := range run {
		if c.Slot = stats.SlotOfKeys(run[i].Argv, run[i].Keys); c.Slot != client.NoSlot {
			break
		}
	}
	c.Array(len(run))
	closedAt := -1 // the length of the output when a command closed the connection
	for i := range run {
		if closedAt < 0 && c.Has(client.CloseAfterReply) {
			closedAt = len(c.Out)
		}
		c.Cmd, c.Argv = run[i].Cmd, run[i].Argv
		if why, arg := c.User.Check(c.Cmd, c.Argv); why != acl.Allowed {
			e.users.LogDenial(c, why, "multi", arg)
			c.Err(execDenied(why))
			continue
		}
		e.call(c)
	}
	if closedAt >= 0 { // the later commands have run, but get no replies (networking.c:_addReplyToBufferOrList)
		c.Out = c.Out[:min(closedAt, len(c.Out))]
	}
	c.Cmd, c.Argv, c.CPUSlot = cmdExec, argv, c.Slot
	c.Flags &^= client.DenyBlocking
	e.discardTransaction(c)
}

// execDenied returns the error for a queued command whose permission was revoked before EXEC.
func execDenied(reason acl.Reason) string {
	why := "no permission to execute the command or subcommand"
	switch reason {
	case acl.DeniedKey:
		why = "no permission to touch the specified keys"
	case acl.DeniedChannel:
		why = "no permission to access one of the channels used as arguments"
	}
	return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: " + why
}
