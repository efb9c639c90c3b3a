package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/stream"
)

// infoStream returns the stream of an XINFO subcommand, or replies with an error and returns nil.
func (ks *Keyspace) infoStream(c *client.Conn) *stream.Stream {
	s, ok := ks.stream(c, c.Argv[2])
	if ok && s == nil {
		c.Err(noSuchKey)
	}
	return s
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

// replyProgress replies with the three fields that say how far a group has read.
func replyProgress(c *client.Conn, s *stream.Stream, g *stream.Group) {
	replyIDField(c, "last-delivered-id", g.Last)
	c.Text("entries-read")
	replyIfKnown(c, g.Read, g.Read != stream.Unknown)
	c.Text("lag")
	lag, known := s.Lag(g)
	replyIfKnown(c, lag, known)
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
	c.IntField("length", int64(s.Length))
	c.IntField("radix-tree-keys", int64(s.TreeKeys()))
	c.IntField("radix-tree-nodes", int64(s.TreeNodes()))
	replyIDField(c, "last-generated-id", s.Last)
	replyIDField(c, "max-deleted-entry-id", s.MaxDeleted)
	c.IntField("entries-added", int64(s.Added))
	replyIDField(c, "recorded-first-entry-id", s.First)
	c.IntField("idmp-duration", s.Duration)
	c.IntField("idmp-maxsize", s.MaxEntries)
	c.IntField("pids-tracked", int64(len(s.Producers)))
	c.IntField("iids-tracked", int64(s.Tracked()))
	c.IntField("iids-added", int64(s.Named))
	c.IntField("iids-duplicates", int64(s.Duplicates))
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
	c.IntField("groups", int64(len(s.Groups)))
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
	c.TextField("name", name)
	replyProgress(c, s, g)
	c.IntField("pel-count", int64(g.Pending.Len()))
	c.Text("pending")
	replyFullPending(c, &g.Pending, count, true)
	c.Text("consumers")
	c.Array(len(g.Consumers))
	for _, name := range stream.Names(g.Consumers) {
		consumer := g.Consumers[name]
		c.Map(5)
		c.TextField("name", name)
		c.IntField("seen-time", consumer.Seen)
		c.IntField("active-time", consumer.Active)
		c.IntField("pel-count", int64(consumer.Pending.Len()))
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
		c.TextField("name", name)
		c.IntField("consumers", int64(len(g.Consumers)))
		c.IntField("pending", int64(g.Pending.Len()))
		replyProgress(c, s, g)
	}
}

func xinfoConsumers(ks *Keyspace, c *client.Conn) {
	g := theGroup(c, ks.infoStream(c))
	if g == nil {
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
		c.TextField("name", name)
		c.IntField("pending", int64(consumer.Pending.Len()))
		c.IntField("idle", max(ks.now()-consumer.Seen, 0))
		c.IntField("inactive", inactive)
	}
}
