package command

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// monitor mirrors replication.c:monitorCommand.
func monitor(e *Engine, c *client.Conn) {
	if c.Has(client.DenyBlocking) {
		c.Err("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	if !c.CountsAsReplica() {
		c.Flags |= client.Monitor
		e.monitors = append(e.monitors, c)
		c.OK()
	}
}

// feedMonitors sends a command to the monitors. Mirrors replication.c:replicationFeedMonitors.
func (e *Engine) feedMonitors(c *client.Conn) {
	if len(e.monitors) == 0 || e.propagation.Loading || e.clients.Resumed && c == e.clients.Current || c.Cmd.Has(table.Admin) {
		return
	}
	from := c.Peer
	if c.Has(client.InScript) {
		from = "lua"
	}
	line := fmt.Appendf(nil, "+%d.%06d [0 %s]", e.clock.NowMicros/1e6, e.clock.NowMicros%1e6, from)
	for _, a := range c.Redacted() {
		line = append(append(line, ' '), resp.Quote(a)...)
	}
	line = append(line, "\r\n"...)
	for _, m := range e.monitors {
		if m.Has(client.ReplyOff|client.ReplySkip) || m.Closing() { // a line is a reply, not a push message
			continue
		}
		end := e.clients.PushTo(m)
		m.Out = append(m.Out, line...)
		end()
	}
}
