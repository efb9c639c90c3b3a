package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/stream"
)

const noSuchKey = "ERR no such key"

// infoStream returns the stream of an XINFO subcommand, or replies with an error and returns nil.
func (ks *Keyspace) infoStream(c *client.Conn) *stream.Stream {
	s, ok := ks.stream(c, c.Argv[2])
	if ok && s == nil {
		c.Err(noSuchKey)
	}
	return s
}

func replyField(c *client.Conn, name string, n int64) {
	c.Text(name)
	c.Int(n)
}

func replyIDField(c *client.Conn, name string, id stream.ID) {
	c.Text(name)
	replyStreamID(c, id)
}

func replyIfKnown(c *client.Conn, n int64, ok bool) {
	if ok {
		c.Int(n)
	} else {
		c.Null()
	}
}

// xinfoStream mirrors t_stream.c:xinfoReplyWithStreamInfo.
func xinfoStream(ks *Keyspace, c *client.Conn) {
	s := ks.infoStream(c)
	if s == nil {
		return
	}
	full, count := len(c.Argv) > 3, int64(10)
	if n := len(c.Argv); full {
		if n != 4 && n != 6 || !table.IsOption(c.Argv[3], "full") || n == 6 && !table.IsOption(c.Argv[4], "count") {
			c.SubcommandSyntaxError()
			return
		}
		if n == 6 {
			var ok bool
			if count, ok = c.IntArg(c.Argv[5]); !ok {
				return
			}
			if count < 0 {
				count = 10
			}
		}
	}
	c.Map(16 - cstr.BoolInt(full))
	replyField(c, "length", int64(s.Length))
	replyField(c, "radix-tree-keys", int64(s.TreeKeys()))
	replyField(c, "radix-tree-nodes", int64(s.TreeNodes()))
	replyIDField(c, "last-generated-id", s.Last)
	replyIDField(c, "max-deleted-entry-id", s.MaxDeleted)
	replyField(c, "entries-added", int64(s.Added))
	replyIDField(c, "recorded-first-entry-id", s.First)
	replyField(c, "idmp-duration", s.Duration)
	replyField(c, "idmp-maxsize", s.MaxEntries)
	replyField(c, "pids-tracked", int64(len(s.Producers)))
	replyField(c, "iids-tracked", int64(s.Tracked()))
	replyField(c, "iids-added", int64(s.Named))
	replyField(c, "iids-duplicates", int64(s.Duplicates))
	if full {
		c.Text("entries")
		replyStreamRange(c, s, stream.ID{}, stream.MaxID, count, false)
		c.Text("groups")
		c.Array(len(s.Groups))
		for _, name := range stream.Names(s.Groups) {
			replyFullGroup(c, s, name, count)
		}
		return
	}
	replyField(c, "groups", int64(len(s.Groups)))
	for _, last := range []bool{false, true} {
		c.Text([]string{"first-entry", "last-entry"}[cstr.BoolInt(last)])
		if it := s.Range(stream.ID{}, stream.MaxID, last); it.Next() {
			c.Array(2)
			replyStreamEntry(c, &it)
		} else {
			c.Null()
		}
	}
}

// replyFullGroup replies with a group and its consumers, listing up to count pending entries for each (0 for all).
func replyFullGroup(c *client.Conn, s *stream.Stream, name string, count int64) {
	g := s.Groups[name]
	c.Map(7)
	c.Text("name")
	c.Text(name)
	replyIDField(c, "last-delivered-id", g.Last)
	c.Text("entries-read")
	replyIfKnown(c, g.Read, g.Read != stream.Unknown)
	c.Text("lag")
	lag, known := s.Lag(g)
	replyIfKnown(c, lag, known)
	replyField(c, "pel-count", int64(g.Pending.Len()))
	c.Text("pending")
	replyFullPending(c, &g.Pending, count, true)
	c.Text("consumers")
	c.Array(len(g.Consumers))
	for _, name := range stream.Names(g.Consumers) {
		consumer := g.Consumers[name]
		c.Map(5)
		c.Text("name")
		c.Text(name)
		replyField(c, "seen-time", consumer.Seen)
		replyField(c, "active-time", consumer.Active)
		replyField(c, "pel-count", int64(consumer.Pending.Len()))
		c.Text("pending")
		replyFullPending(c, &consumer.Pending, count, false)
	}
}

func replyFullPending(c *client.Conn, list *stream.PendingList, count int64, named bool) {
	c.Deferred(func() (n int) {
		list.From(stream.ID{}, func(p *stream.Pending) bool {
			if count != 0 && int64(n) == count {
				return false
			}
			n++
			c.Array(3 + cstr.BoolInt(named))
			replyStreamID(c, p.ID)
			if named {
				c.Text(p.Consumer.Name)
			}
			c.Int(p.Delivered)
			c.Int(p.Count)
			return true
		})
		return n
	})
}

func xinfoGroups(ks *Keyspace, c *client.Conn) {
	s := ks.infoStream(c)
	if s == nil {
		return
	}
	c.Array(len(s.Groups))
	for _, name := range stream.Names(s.Groups) {
		g := s.Groups[name]
		c.Map(6)
		c.Text("name")
		c.Text(name)
		replyField(c, "consumers", int64(len(g.Consumers)))
		replyField(c, "pending", int64(g.Pending.Len()))
		replyIDField(c, "last-delivered-id", g.Last)
		c.Text("entries-read")
		replyIfKnown(c, g.Read, g.Read != stream.Unknown)
		c.Text("lag")
		lag, known := s.Lag(g)
		replyIfKnown(c, lag, known)
	}
}

func xinfoConsumers(ks *Keyspace, c *client.Conn) {
	s := ks.infoStream(c)
	if s == nil {
		return
	}
	g := s.Groups[string(c.Argv[3])]
	if g == nil {
		c.Err("NOGROUP No such consumer group '" + cstr.String(c.Argv[3]) + "' for key name '" + cstr.String(c.Argv[2]) + "'")
		return
	}
	c.Array(len(g.Consumers))
	for _, name := range stream.Names(g.Consumers) {
		consumer := g.Consumers[name]
		inactive := int64(-1)
		if consumer.Active != -1 {
			inactive = ks.now() - consumer.Active
		}
		c.Map(4)
		c.Text("name")
		c.Text(name)
		replyField(c, "pending", int64(consumer.Pending.Len()))
		replyField(c, "idle", max(ks.now()-consumer.Seen, 0))
		replyField(c, "inactive", inactive)
	}
}
