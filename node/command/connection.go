package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// ping mirrors server.c:pingCommand.
func ping(_ *Engine, c *client.Conn) {
	switch {
	case len(c.Argv) > 2:
		c.ArityError()
	case c.Proto == 2 && c.Subscriptions() > 0:
		c.Array(2)
		c.Text("pong")
		if len(c.Argv) == 2 {
			c.Bulk(c.Argv[1])
		} else {
			c.Text("")
		}
	case len(c.Argv) == 2:
		c.Bulk(c.Argv[1])
	default:
		c.Status("PONG")
	}
}

// hello mirrors networking.c:helloCommand.
func hello(e *Engine, c *client.Conn) {
	var ver int64
	if len(c.Argv) >= 2 {
		var ok bool
		if ver, ok = resp.ParseInt(c.Argv[1]); !ok {
			c.Err("ERR Protocol version is not an integer or out of range")
			return
		}
		if ver < 2 || ver > 3 {
			c.Err("NOPROTO unsupported protocol version")
			return
		}
	}
	var user, password, name []byte
	for i := 2; i < len(c.Argv); i++ {
		more := len(c.Argv) - 1 - i
		switch opt := table.Option(c.Argv[i]); {
		case opt == "auth" && more >= 2:
			user, password = c.Argv[i+1], c.Argv[i+2]
			i += 2
		case opt == "setname" && more >= 1:
			name = c.Argv[i+1]
			if !validAttr(name) {
				c.Err(badName)
				return
			}
			i++
		default:
			c.Err("ERR Syntax error in HELLO option '" + cstr.String(c.Argv[i]) + "'")
			return
		}
	}
	if user != nil && !e.users.Authenticate(c, string(user), string(password)) {
		return
	}
	if e.users.NeedsAuth(c) {
		c.Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	if name != nil {
		c.Name = string(name)
	}
	if ver != 0 {
		c.Proto = int(ver)
	}
	c.Map(7)
	c.TextField("server", compat.Product)
	c.TextField("version", compat.Version)
	c.IntField("proto", int64(c.Proto))
	c.IntField("id", int64(c.ID))
	c.TextField("mode", e.Mode())
	c.Text("role")
	if e.upstream.Following() != nil {
		c.Text("replica")
	} else {
		c.Text("master")
	}
	c.Text("modules")
	c.Array(0)
}

// reset mirrors networking.c:clearClientConnectionState.
func reset(e *Engine, c *client.Conn) {
	e.discardTransaction(c) // even outside MULTI, to clear a dirty WATCH
	e.pubsub.UnsubscribeAll(c)
	e.tracking.Disable(c)
	e.monitors = client.Without(e.monitors, c)
	c.Flags &^= client.Monitor
	c.Flags &^= client.ReadOnly | client.Asking | client.ReplyOff | client.ReplySkip | client.ReplySkipNext | client.NoEvict | client.NoTouch
	c.Proto = int(e.settings.ClientDefaultRESP)
	c.Name = ""
	c.Authenticated, c.User = e.users.DefaultIsOpen(), e.users.Default()
	c.Status("RESET")
}
