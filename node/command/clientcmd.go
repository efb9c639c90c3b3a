package command

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const badName = "ERR Client names cannot contain spaces, newlines or special characters."

// validAttr mirrors networking.c:validateClientAttr.
func validAttr(b []byte) bool {
	return !strings.ContainsFunc(cstr.String(b), func(ch rune) bool { return ch < '!' || ch > '~' })
}

func clientGetName(_ *Engine, c *client.Conn) {
	if c.Name == "" {
		c.Null()
	} else {
		c.Text(c.Name)
	}
}

func clientSetName(_ *Engine, c *client.Conn) {
	if !validAttr(c.Argv[2]) {
		c.Err(badName)
		return
	}
	c.Name = string(c.Argv[2])
	c.OK()
}

func clientSetInfo(_ *Engine, c *client.Conn) {
	dest := &c.LibName
	switch {
	case table.IsOption(c.Argv[2], "lib-name"):
	case table.IsOption(c.Argv[2], "lib-ver"):
		dest = &c.LibVersion
	default:
		c.Err("ERR Unrecognized option '" + cstr.String(c.Argv[2]) + "'")
		return
	}
	if !validAttr(c.Argv[3]) {
		c.Err("ERR " + cstr.String(c.Argv[2]) + " cannot contain spaces, newlines or special characters.")
		return
	}
	*dest = string(c.Argv[3])
	c.OK()
}

// clientType returns the canonical name of a client type. For anything else it replies with an error and returns "".
func clientType(c *client.Conn, b []byte) string {
	switch t := table.Option(b); t {
	case "normal", "pubsub", "master", "replica":
		return t
	case "slave":
		return "replica"
	}
	c.Err("ERR Unknown client type '" + cstr.String(b) + "'")
	return ""
}

func isType(c *client.Conn, t string) bool {
	if c.Has(client.Master) {
		return t == "master"
	}
	return t == c.OutputClass()
}

func clientList(e *Engine, c *client.Conn) {
	var b []byte
	switch {
	case len(c.Argv) == 4 && table.IsOption(c.Argv[2], "type"):
		t := clientType(c, c.Argv[3])
		if t == "" {
			return
		}
		for _, x := range e.clients.All {
			if isType(x, t) {
				b = e.clients.AppendInfo(b, x)
			}
		}
	case len(c.Argv) > 3 && table.IsOption(c.Argv[2], "id"):
		for _, a := range c.Argv[3:] {
			id, ok := resp.ParseInt(a)
			if !ok {
				c.Err("ERR Invalid client ID")
				return
			}
			if x := e.clients.ByID(id); x != nil {
				b = e.clients.AppendInfo(b, x)
			}
		}
	case len(c.Argv) != 2:
		c.SyntaxError()
		return
	default:
		for _, x := range e.clients.All {
			b = e.clients.AppendInfo(b, x)
		}
	}
	c.Verbatim(b)
}

// clientKill mirrors the KILL part of networking.c:clientCommand.
func clientKill(e *Engine, c *client.Conn) {
	var match []func(x *client.Conn) bool
	skipMe := true
	if len(c.Argv) == 3 {
		addr := cstr.String(c.Argv[2])
		skipMe = false
		match = append(match, func(x *client.Conn) bool { return x.Peer == addr })
	}
	for i := 2; len(c.Argv) > 3 && i < len(c.Argv); i += 2 {
		if i+1 >= len(c.Argv) {
			c.SyntaxError()
			return
		}
		arg := c.Argv[i+1]
		switch table.Option(c.Argv[i]) {
		case "id":
			id, ok := c.RangeArg(arg, 1, "client-id should be greater than 0")
			if !ok {
				return
			}
			match = append(match, func(x *client.Conn) bool { return int64(x.ID) == id })
		case "maxage":
			age, ok := resp.ParseInt(arg)
			if !ok {
				c.Err("ERR maxage is not an integer or out of range")
				return
			}
			if age <= 0 {
				c.Err("ERR maxage should be greater than 0")
				return
			}
			match = append(match, func(x *client.Conn) bool { return e.clock.Now.Sub(x.Created)/1000 >= age })
		case "type":
			t := clientType(c, arg)
			if t == "" {
				return
			}
			match = append(match, func(x *client.Conn) bool { return isType(x, t) })
		case "addr":
			match = append(match, func(x *client.Conn) bool { return x.Peer == cstr.String(arg) })
		case "laddr":
			match = append(match, func(x *client.Conn) bool { return x.Local == cstr.String(arg) })
		case "user":
			u := e.users.ByName[string(arg)]
			if u == nil {
				c.Err("ERR No such user '" + cstr.String(arg) + "'")
				return
			}
			match = append(match, func(x *client.Conn) bool { return x.User == u })
		case "skipme":
			var ok bool
			if skipMe, ok = c.EitherArg(arg, "yes", "no"); !ok {
				return
			}
		default:
			c.SyntaxError()
			return
		}
	}
	killed, self := 0, false
	for _, x := range e.clients.All {
		if x.Flags&client.CloseNow != 0 { // it was killed earlier in this turn
			continue
		}
		if x == c && skipMe || slices.ContainsFunc(match, func(m func(*client.Conn) bool) bool { return !m(x) }) {
			continue
		}
		killed++
		if x == c {
			self = true
			continue
		}
		e.pubsub.UnsubscribeAll(x) // Redis frees it at once, so the rest of a transaction no longer counts it
		e.clients.Close(x)
	}
	switch {
	case len(c.Argv) > 3:
		c.Int(int64(killed))
	case killed == 0:
		c.Err("ERR No such client")
	default:
		c.OK()
	}
	if self {
		c.Flags |= client.CloseAfterReply
	}
}

func clientReply(_ *Engine, c *client.Conn) {
	switch table.Option(c.Argv[2]) {
	case "on":
		c.Flags &^= client.ReplyOff | client.ReplySkip
		c.OK()
	case "off":
		c.Flags |= client.ReplyOff
	case "skip":
		if !c.Has(client.ReplyOff) {
			c.Flags |= client.ReplySkipNext
		}
	default:
		c.SyntaxError()
	}
}

func clientFlag(c *client.Conn, f client.Flag) {
	switch {
	case table.IsOption(c.Argv[2], "on"):
		c.Flags |= f
	case table.IsOption(c.Argv[2], "off"):
		c.Flags &^= f
	default:
		c.SyntaxError()
		return
	}
	c.OK()
}

func clientPause(e *Engine, c *client.Conn) {
	if len(c.Argv) > 4 {
		c.SubcommandSyntaxError()
		return
	}
	writeOnly := false
	if len(c.Argv) == 4 {
		writeOnly = table.IsOption(c.Argv[3], "write")
		if !writeOnly && !table.IsOption(c.Argv[3], "all") {
			c.Err("ERR CLIENT PAUSE mode must be WRITE or ALL")
			return
		}
	}
	end, ok := c.DeadlineArg(c.Argv[2], e.clock.Now)
	if !ok {
		return
	}
	e.cancelMigration("client pause requested")
	// Mirrors networking.c:pauseActions: an active pause is never shortened or weakened.
	active := e.clock.Now < e.pause.until
	e.pause.writeOnly = writeOnly && (!active || e.pause.writeOnly)
	if !active || end > e.pause.until {
		e.pause.until = end
	}
	e.keepExpired()
	c.OK()
}

func clientUnblock(e *Engine, c *client.Conn) {
	byError := false
	if len(c.Argv) > 4 {
		c.SubcommandSyntaxError()
		return
	}
	if len(c.Argv) == 4 {
		byError = table.IsOption(c.Argv[3], "error")
		if !byError && !table.IsOption(c.Argv[3], "timeout") {
			c.Err("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
			return
		}
	}
	id, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	x := e.clients.ByID(id)
	if x == nil || x.Wait == nil || x.Wait.Postponed > 0 || x.Wait.Shutdown {
		c.Int(0)
		return
	}
	answer := x.Wait.OnTimeout
	if byError {
		answer = func(x *client.Conn) { x.Err("UNBLOCKED client unblocked via CLIENT UNBLOCK") }
	}
	e.unblock(x, answer)
	c.Int(1)
}

func clientUnpause(e *Engine, c *client.Conn) {
	e.pause.until, e.pause.lifted = 0, true
	e.keepExpired()
	c.OK()
}
