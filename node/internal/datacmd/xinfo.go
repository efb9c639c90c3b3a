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

// defaultInfoCount is how many entries XINFO STREAM FULL lists if COUNT is missing or negative.
const defaultInfoCount = 10

// parseInfoOptions reads the [FULL [COUNT count]] of XINFO STREAM. Unless ok is set, it has replied with an error.
func parseInfoOptions(c *client.Conn) (full bool, count int64, ok bool) {
	switch options := c.Argv[3:]; {
	case len(options) == 0:
		return false, 0, true
	case len(options) == 1 && table.IsOption(options[0], "full"):
		return true, defaultInfoCount, true
	case len(options) == 3 && table.IsOption(options[0], "full") && table.IsOption(options[1], "count"):
		count, ok = c.IntArg(options[2])
		if count < 0 {
			count = defaultInfoCount
		}
		return true, count, ok
	}
	c.SubcommandSyntaxError()
	return false, 0, false
}

// xinfoStream mirrors t_stream.c:xinfoReplyWithStreamInfo.
func xinfoStream(ks *Keyspace, c *client.Conn) {
	s := ks.infoStream(c)
	if s == nil {
		return
	}
	full, count, ok := parseInfoOptions(c)
	if !ok {
		return
	}
	const commonFields = 14 // with "groups"
	if full {
		c.Map(commonFields + 1)
	} else {
		c.Map(commonFields + 2)
	}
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
	c.Text("first-entry")
	replyEdgeEntry(c, s, false)
	c.Text("last-entry")
	replyEdgeEntry(c, s, true)
}

// replyEdgeEntry replies with the first or the last entry, or with null for an empty stream.
func replyEdgeEntry(c *client.Conn, s *stream.Stream, last bool) {
	it := s.Range(stream.ID{}, stream.MaxID, last)
	if !it.Next() {
		c.Null()
		return
	}
	c.Array(2)
	replyStreamEntry(c, &it)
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
