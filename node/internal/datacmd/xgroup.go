package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/stream"
)

const noStream = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option " +
	"to create an empty stream automatically."

// groupOptions are those of XGROUP CREATE and SETID.
type groupOptions struct {
	create bool
	read   int64
}

// readIn returns ENTRIESREAD, limited to what was added to a stream. After XSETID, that count can pass the range of an int64.
func (o groupOptions) readIn(s *stream.Stream) int64 {
	if o.read == stream.Unknown {
		return o.read
	}
	return int64(min(uint64(o.read), s.Added))
}

func parseGroupOptions(c *client.Conn) (o groupOptions, ok bool) {
	o.read = stream.Unknown
	mayCreate := c.Cmd.Name == "xgroup|create"
	for i := 5; i < len(c.Argv); i++ {
		switch opt := table.Option(c.Argv[i]); {
		case mayCreate && opt == "mkstream":
			o.create = true
		case opt == "entriesread" && i+1 < len(c.Argv):
			i++
			if o.read, ok = c.IntArg(c.Argv[i]); !ok {
				return o, false
			}
			if o.read < 0 && o.read != stream.Unknown && !c.MustObey() { // a master's count may have overflowed
				c.Err("ERR value for ENTRIESREAD must be positive or -1")
				return o, false
			}
		default:
			c.SubcommandSyntaxError()
			return o, false
		}
	}
	return o, true
}

// groupStream returns the stream of an XGROUP subcommand, or replies with an error and returns nil.
func (ks *Keyspace) groupStream(c *client.Conn) *stream.Stream {
	s, ok := ks.streamTarget(c, c.Argv[2])
	if ok && s == nil {
		c.Err(noStream)
	}
	return s
}

// theGroup returns the group that an XGROUP or XINFO subcommand names, or replies with an error and returns nil. s is nil if looking it
// up has replied already.
func theGroup(c *client.Conn, s *stream.Stream) *stream.Group {
	if s == nil {
		return nil
	}
	g := s.Groups[string(c.Argv[3])]
	if g == nil {
		c.Err("NOGROUP No such consumer group '" + cstr.String(c.Argv[3]) + "' for key name '" + cstr.String(c.Argv[2]) + "'")
	}
	return g
}

// groupChanged records a change by XGROUP, which does not affect WATCH.
func (ks *Keyspace) groupChanged(c *client.Conn, eventName string) {
	ks.propagation.AddChanges(1)
	ks.Notify(event.Stream, eventName, c.Argv[2])
}

// xgroupCreate mirrors that part of t_stream.c:xgroupCommand.
func xgroupCreate(ks *Keyspace, c *client.Conn) {
	o, ok := parseGroupOptions(c)
	if !ok {
		return
	}
	s, ok := ks.streamTarget(c, c.Argv[2])
	if !ok {
		return
	}
	if s == nil && !o.create {
		c.Err(noStream)
		return
	}
	if len(c.Argv) > 8 {
		c.SubcommandSyntaxError()
		return
	}
	var id stream.ID
	if cstr.String(c.Argv[4]) != "$" {
		if id, ok = streamIDArg(c, c.Argv[4]); !ok {
			return
		}
	} else if s != nil {
		id = s.Last
	}
	if s == nil {
		s = ks.newStream(c.Argv[2])
		ks.server.KeyModified(c.Argv[2])
	}
	if _, isNew := s.AddGroup(string(c.Argv[3]), id, o.readIn(s)); !isNew {
		c.Err("BUSYGROUP Consumer Group name already exists")
		return
	}
	c.OK()
	ks.groupChanged(c, "xgroup-create")
}

func xgroupSetID(ks *Keyspace, c *client.Conn) {
	o, ok := parseGroupOptions(c)
	if !ok {
		return
	}
	s := ks.groupStream(c)
	g := theGroup(c, s)
	if g == nil {
		return
	}
	if len(c.Argv) > 7 {
		c.SubcommandSyntaxError()
		return
	}
	id := s.Last
	if cstr.String(c.Argv[4]) != "$" {
		if id, ok = anyIDArg(c, c.Argv[4], 0); !ok {
			return
		}
	}
	g.Last, g.Read = id, o.readIn(s)
	c.OK()
	ks.groupChanged(c, "xgroup-setid")
}

func xgroupDestroy(ks *Keyspace, c *client.Conn) {
	s := ks.groupStream(c)
	switch {
	case s == nil:
	case s.Groups[string(c.Argv[3])] == nil:
		c.Int(0)
	default:
		delete(s.Groups, string(c.Argv[3]))
		c.Int(1)
		ks.groupChanged(c, "xgroup-destroy")
		ks.server.KeyReady(c.Argv[2]) // clients blocked on the group get an error
	}
}

func xgroupCreateConsumer(ks *Keyspace, c *client.Conn) {
	g := theGroup(c, ks.groupStream(c))
	if g == nil {
		return
	}
	_, isNew := g.AddConsumer(string(c.Argv[4]), ks.now())
	if isNew {
		ks.groupChanged(c, "xgroup-createconsumer")
	}
	c.Int(int64(cstr.BoolInt(isNew)))
}

func xgroupDelConsumer(ks *Keyspace, c *client.Conn) {
	g := theGroup(c, ks.groupStream(c))
	if g == nil {
		return
	}
	pending := 0
	if consumer := g.Consumers[string(c.Argv[4])]; consumer != nil {
		pending = consumer.Pending.Len()
		g.RemoveConsumer(consumer)
		ks.groupChanged(c, "xgroup-delconsumer")
	}
	c.Int(int64(pending))
}

// groupOf looks up a group by key and name. g is nil if either is missing; ok is false after a WRONGTYPE reply.
func (ks *Keyspace) groupOf(c *client.Conn) (s *stream.Stream, g *stream.Group, ok bool) {
	if s, ok = ks.stream(c, c.Argv[1]); s != nil {
		g = s.Groups[string(c.Argv[2])]
	}
	return s, g, ok
}

// existingGroup is groupOf for a command that needs the group. g is nil after an error reply.
func (ks *Keyspace) existingGroup(c *client.Conn) (*stream.Stream, *stream.Group) {
	s, g, ok := ks.groupOf(c)
	if ok && g == nil {
		c.Err("NOGROUP No such key '" + cstr.String(c.Argv[1]) + "' or consumer group '" + cstr.String(c.Argv[2]) + "'")
	}
	return s, g
}

// xack mirrors t_stream.c:xackCommand.
func xack(ks *Keyspace, c *client.Conn) {
	_, g, ok := ks.groupOf(c)
	if !ok {
		return
	}
	if g == nil {
		c.Int(0)
		return
	}
	ids, ok := streamIDArgs(c, c.Argv[3:])
	if !ok {
		return
	}
	n := 0
	for _, id := range ids {
		if p := g.Pending.Get(id); p != nil {
			g.Acknowledge(p)
			n++
		}
	}
	ks.propagation.AddChanges(n)
	c.Int(int64(n))
}

// xpending mirrors t_stream.c:xpendingCommand.
func xpending(ks *Keyspace, c *client.Conn) {
	argv := c.Argv
	var from, to stream.ID
	var count, idle int64
	var consumer []byte
	switch n := len(argv); {
	case n == 3:
	case n < 6 || n > 9:
		c.SyntaxError()
		return
	default:
		var ok bool
		at := 3
		if table.IsOption(argv[3], "idle") {
			if idle, ok = c.IntArg(argv[4]); !ok {
				return
			}
			if n < 8 {
				c.SyntaxError()
				return
			}
			at = 5
		}
		if count, ok = nonNegativeArg(c, argv[at+2]); !ok {
			return
		}
		if from, ok = streamStart(c, argv[at]); !ok {
			return
		}
		if to, ok = streamEnd(c, argv[at+1]); !ok {
			return
		}
		if at+3 < n {
			consumer = argv[at+3]
		}
	}
	switch _, g := ks.existingGroup(c); {
	case g == nil:
	case len(argv) == 3:
		replyPendingSummary(c, g)
	default:
		list := &g.Pending
		if consumer != nil {
			of := g.Consumers[string(consumer)]
			if of == nil {
				c.Array(0)
				return
			}
			list = &of.Pending
		}
		ks.pendingRange(c, list, from, to, count, idle)
	}
}

func replyPendingSummary(c *client.Conn, g *stream.Group) {
	c.Array(4)
	c.Int(int64(g.Pending.Len()))
	first, last := g.Pending.Ends()
	if first == nil {
		c.Null()
		c.Null()
		c.NullArray()
		return
	}
	replyStreamID(c, first.ID)
	replyStreamID(c, last.ID)
	c.Deferred(func() (n int) {
		for _, name := range stream.Names(g.Consumers) {
			if pending := g.Consumers[name].Pending.Len(); pending > 0 {
				c.Array(2)
				c.Text(name)
				c.Bulk(cstr.FormatInt(int64(pending)))
				n++
			}
		}
		return n
	})
}

func (ks *Keyspace) pendingRange(c *client.Conn, list *stream.PendingList, from, to stream.ID, count, idle int64) {
	c.Deferred(func() (n int) {
		list.From(from, func(p *stream.Pending) bool {
			if int64(n) == count || p.ID.Compare(to) > 0 {
				return false
			}
			if idle != 0 && ks.now()-p.Delivered < idle {
				return true
			}
			n++
			c.Array(4)
			replyStreamID(c, p.ID)
			c.Text(p.Consumer.Name)
			c.Int(max(ks.now()-p.Delivered, 0))
			c.Int(p.Count)
			return true
		})
		return n
	})
}
