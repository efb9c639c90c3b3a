package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
)

// deletedEntries records that a command deleted n entries by ID, and sends the event.
func (ks *Keyspace) deletedEntries(key []byte, n int) {
	if n > 0 {
		ks.updated(key, n, event.Stream, "xdel")
	}
}

// deleteEntry deletes an entry and reports whether it existed.
func deleteEntry(s *stream.Stream, id stream.ID) bool {
	deleted := s.Delete(id)
	if deleted {
		s.Deleted(id)
	}
	return deleted
}

// xdel mirrors t_stream.c:xdelCommand.
func xdel(ks *Keyspace, c *client.Conn) {
	o := ks.writeOr(c, store.Stream, replyZero)
	if o == nil {
		return
	}
	ids, ok := streamIDArgs(c, c.Argv[2:])
	if !ok {
		return
	}
	n := 0
	for _, id := range ids {
		n += cstr.BoolInt(deleteEntry(o.Stream(), id))
	}
	ks.deletedEntries(c.Argv[1], n)
	c.Int(int64(n))
}

// idsArg parses [KEEPREF|DELREF|ACKED] IDS n id..., starting at index from. Mirrors t_stream.c:streamParseAckDelArgsOrReply.
func idsArg(c *client.Conn, from int) (ids [][]byte, refs stream.References, ok bool) {
	argv := c.Argv
	hasRefs := false
	for i := from; i < len(argv); i++ {
		opt := table.Option(argv[i])
		switch {
		case !hasRefs && references(opt, &refs):
			hasRefs = true
		case opt == "ids" && i+1 < len(argv):
			n, ok := c.RangeArg(argv[i+1], 1, "Number of IDs must be a positive integer")
			if !ok {
				return nil, 0, false
			}
			if n > int64(len(argv)-i-2) {
				c.Err("ERR The `numids` parameter must match the number of arguments")
				return nil, 0, false
			}
			ids = argv[i+2 : i+2+int(n)]
			i += 1 + int(n)
		default:
			c.SyntaxError()
			return nil, 0, false
		}
	}
	if ids == nil {
		c.Err("ERR IDS option is required")
	}
	return ids, refs, ids != nil
}

// These are the per-entry replies of XDELEX and XACKDEL.
const (
	noEntry         = -1
	entryDeleted    = 1
	entryReferenced = 2
)

// replyRepeated replies with the same code for each of n entries or fields, because their key or group is missing.
func replyRepeated(c *client.Conn, n int, code int64) {
	c.Array(n)
	for range n {
		c.Int(code)
	}
}

// mayDelete applies KEEPREF, DELREF or ACKED to an entry, and reports whether the entry may be deleted.
func mayDelete(s *stream.Stream, id stream.ID, refs stream.References) bool {
	if refs == stream.DeleteReferences {
		s.Release(id)
	}
	return refs != stream.Acknowledged || !s.Referenced(id)
}

func isPending(s *stream.Stream, id stream.ID) bool {
	for _, g := range s.Groups {
		if g.Pending.Get(id) != nil {
			return true
		}
	}
	return false
}

// xdelEx mirrors t_stream.c:xdelexCommand.
func xdelEx(ks *Keyspace, c *client.Conn) {
	s, ok := ks.streamTarget(c, c.Argv[1])
	if !ok {
		return
	}
	args, refs, ok := idsArg(c, 2)
	if !ok {
		return
	}
	if s == nil {
		replyRepeated(c, len(args), noEntry)
		return
	}
	ids, ok := streamIDArgs(c, args)
	if !ok {
		return
	}
	n := 0
	c.Array(len(ids))
	for _, id := range ids {
		releases := refs == stream.DeleteReferences && isPending(s, id)
		switch {
		case !mayDelete(s, id, refs):
			c.Int(entryReferenced)
		case deleteEntry(s, id):
			n++
			c.Int(entryDeleted)
		default:
			ks.propagation.AddChanges(cstr.BoolInt(releases)) // Redis does not (delref-is-not-replicated)
			c.Int(noEntry)
		}
	}
	ks.deletedEntries(c.Argv[1], n)
}

// xackDel mirrors t_stream.c:xackdelCommand.
func xackDel(ks *Keyspace, c *client.Conn) {
	s, ok := ks.stream(c, c.Argv[1])
	if !ok {
		return
	}
	args, refs, ok := idsArg(c, 3)
	if !ok {
		return
	}
	var g *stream.Group
	if s != nil {
		g = s.Groups[string(c.Argv[2])]
	}
	if g == nil {
		replyRepeated(c, len(args), noEntry)
		return
	}
	ids, ok := streamIDArgs(c, args)
	if !ok {
		return
	}
	n := 0
	c.Array(len(ids))
	for _, id := range ids {
		p := g.Pending.Get(id)
		if p == nil {
			c.Int(noEntry)
			continue
		}
		g.Acknowledge(p)
		ks.propagation.AddChanges(1)
		if mayDelete(s, id, refs) {
			n += cstr.BoolInt(deleteEntry(s, id))
			c.Int(entryDeleted)
		} else {
			c.Int(entryReferenced)
		}
	}
	if n > 0 {
		ks.server.KeyModified(c.Argv[1])
		ks.Notify(event.Stream, "xdel", c.Argv[1])
	}
}

// xsetID mirrors t_stream.c:xsetidCommand.
func xsetID(ks *Keyspace, c *client.Conn) {
	id, ok := streamIDArg(c, c.Argv[2])
	if !ok {
		return
	}
	added, deleted := int64(-1), stream.ID{}
	for i := 3; i < len(c.Argv); i += 2 {
		switch opt := table.Option(c.Argv[i]); {
		case opt == "entriesadded" && i+1 < len(c.Argv):
			if added, ok = c.IntArg(c.Argv[i+1]); !ok {
				return
			}
			if added < 0 && !c.MustObey() { // a master's count may have overflowed
				c.Err("ERR entries_added must be positive")
				return
			}
		case opt == "maxdeletedid" && i+1 < len(c.Argv):
			if deleted, ok = streamIDArg(c, c.Argv[i+1]); !ok {
				return
			}
			if id.Compare(deleted) < 0 {
				c.Err("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
				return
			}
		default:
			c.SyntaxError()
			return
		}
	}
	if ks.DB.Lookup(c.Argv[1], ks.now()) == nil {
		c.Err(noSuchKey)
		return
	}
	s, ok := ks.streamTarget(c, c.Argv[1])
	switch {
	case !ok:
	case id.Compare(s.MaxDeleted) < 0:
		c.Err("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")
	case s.Length > 0 && id.Compare(s.Edge(false, false)) < 0:
		c.Err("ERR The ID specified in XSETID is smaller than the target stream top item")
	case s.Length > 0 && added != -1 && s.Length > uint64(added):
		c.Err("ERR The entries_added specified in XSETID is smaller than the target stream length")
	default:
		s.Last = id
		if added != -1 {
			s.Added = uint64(added)
		}
		if !deleted.Zero() {
			s.MaxDeleted = deleted
		}
		ks.propagation.AddChanges(1)
		ks.Notify(event.Stream, "xsetid", c.Argv[1])
		c.OK()
	}
}
