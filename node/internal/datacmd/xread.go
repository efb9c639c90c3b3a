package datacmd

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// reading holds the arguments of XREAD and XREADGROUP.
type reading struct {
	group, consumer []byte // nil for XREAD
	noAck           bool
	claim           int64 // the minimum idle time of CLAIM in milliseconds, or -1
	count           int64 // zero means no limit
	blocks          bool
	until           clock.Real // zero means no deadline
	first           int        // the index of the first key
	keys            [][]byte
	sources         []readSource
}

// readSource is the read position in one stream.
type readSource struct {
	after   stream.ID // entries after this ID are read
	history bool      // the consumer's pending entries are read in place of new ones
	group   *stream.Group
}

const (
	onlyGroups  = "ERR The %s option is only supported by XREADGROUP. You called XREAD instead."
	meaningless = "ERR The %s ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer " +
		"by specifying a proper ID, or use the > ID to get new messages. The %s ID would just return an empty result set."
)

// xread mirrors t_stream.c:xreadCommand. Only the changes to groups are propagated.
func xread(ks *Keyspace, c *client.Conn, grouped bool) {
	r := reading{claim: -1}
	if !ks.readingArgs(c, &r, grouped) || !ks.readSources(c, &r) {
		return
	}
	ks.propagation.Prevent()
	served := 0
	wake := int64(math.MaxInt64) // the oldest delivery time, for CLAIM
	header := c.Array
	if c.Proto == 3 {
		header = c.Map
	}
	start := len(c.Out)
	c.DeferredAs(header, func() int {
		for i := range r.sources {
			if o := ks.lookupRead(r.keys[i]); o != nil {
				served += cstr.BoolInt(ks.readStream(c, &r, i, o.Stream(), &wake))
			}
		}
		return served
	})
	if served > 0 {
		return
	}
	c.Out = c.Out[:start]
	if !r.blocks || c.Has(client.DenyBlocking) {
		c.NullArray()
		return
	}
	b := &client.Wait{Keys: client.Strings(r.keys), Kind: store.Stream, Deadline: r.until, OnTimeout: (*client.Conn).NullArray, OrDeleted: grouped}
	if r.claim != -1 {
		if wake == math.MaxInt64 {
			wake = ks.now()
		}
		b.Retry = clock.Real(wake + min(r.claim, math.MaxInt64-1-wake))
	}
	ks.server.Block(c, b)
	for i := range r.sources { // pin "$" to the last ID at the time of blocking
		if at := r.first + len(r.keys) + i; string(b.Argv[at]) == "$" {
			b.Argv[at] = r.sources[i].after.Append(nil)
		}
	}
}

func (ks *Keyspace) readingArgs(c *client.Conn, r *reading, grouped bool) (ok bool) {
	argv := c.Argv
	only := func(option string) bool {
		if !grouped {
			c.Err(strings.Replace(onlyGroups, "%s", option, 1))
		}
		return grouped
	}
	for i := 1; i < len(argv) && r.keys == nil; i++ {
		more := len(argv) - 1 - i
		switch opt := table.Option(argv[i]); {
		case opt == "claim" && more > 0:
			i++
			if !only("CLAIM") {
				return false
			}
			if r.claim, ok = resp.ParseInt(argv[i]); !ok {
				c.Err("ERR min-idle-time is not an integer or out of range")
				return false
			}
			if r.claim < 0 {
				c.Err("ERR min-idle-time must be a positive integer")
				return false
			}
		case opt == "block" && more > 0:
			i++
			if r.until, ok = c.DeadlineArg(argv[i], ks.Clock.Now); !ok {
				return false
			}
			r.blocks = true
		case opt == "count" && more > 0:
			i++
			if r.count, ok = nonNegativeArg(c, argv[i]); !ok {
				return false
			}
		case opt == "streams" && more > 0:
			if more%2 != 0 {
				what := "ID, '+', or '$'"
				if grouped {
					what = "ID or '>'"
				}
				c.Err("ERR Unbalanced '" + c.Cmd.Name + "' list of streams: for each stream key an " + what + " must be specified.")
				return false
			}
			r.first = i + 1
			r.keys = argv[r.first : r.first+more/2]
		case opt == "group" && more > 1:
			if !only("GROUP") {
				return false
			}
			r.group, r.consumer = argv[i+1], argv[i+2]
			i += 2
		case opt == "noack":
			if !only("NOACK") {
				return false
			}
			r.noAck = true
		default:
			c.SyntaxError()
			return false
		}
	}
	switch {
	case r.keys == nil:
		c.SyntaxError()
	case grouped && r.group == nil:
		c.Err("ERR Missing GROUP option for XREADGROUP")
	default:
		return true
	}
	return false
}

// readSources looks up the groups and parses the IDs.
func (ks *Keyspace) readSources(c *client.Conn, r *reading) bool {
	r.sources = make([]readSource, len(r.keys))
	for i, key := range r.keys {
		s, ok := ks.stream(c, key)
		if !ok {
			return false
		}
		src := &r.sources[i]
		if r.group != nil {
			if s != nil {
				src.group = s.Groups[string(r.group)]
			}
			if src.group == nil {
				c.Err("NOGROUP No such key '" + cstr.String(key) + "' or consumer group '" + cstr.String(r.group) + "' in XREADGROUP with GROUP option")
				return false
			}
		}
		id := c.Argv[r.first+len(r.keys)+i]
		switch word := cstr.String(id); {
		case (word == "$" || word == "+") && r.group != nil:
			c.Err(strings.ReplaceAll(meaningless, "%s", word))
			return false
		case word == "$":
			if s != nil {
				src.after = s.Last
			}
		case word == "+":
			if s != nil && s.Length > 0 {
				src.after, _ = s.Edge(false, false).Prev()
			}
		case word == ">" && r.group == nil:
			c.Err("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
			return false
		case word == ">":
			src.after = stream.MaxID
		default:
			if src.after, ok = streamIDArg(c, id); !ok {
				return false
			}
			src.history = r.group != nil && src.after != stream.MaxID
		}
	}
	return true
}

// readStream replies with one stream's entries, and reports whether it replied. It lowers wake to the delivery time of the oldest entry
// that may become claimable.
func (ks *Keyspace) readStream(c *client.Conn, r *reading, i int, s *stream.Stream, wake *int64) bool {
	src, key := &r.sources[i], r.keys[i]
	if src.group == nil {
		if s.Length == 0 || s.Edge(false, false).Compare(src.after) <= 0 {
			return false
		}
		replyReadHeader(c, key)
		from, _ := src.after.Next()
		replyStreamRange(c, s, from, stream.MaxID, r.count, false)
		return true
	}
	g := src.group
	claims := r.claim != -1 && ks.claimable(s, g, r.claim, wake)
	fresh := !src.history && s.Length > 0 && s.Edge(false, false).Compare(g.Last) > 0
	consumer, isNew := g.AddConsumer(string(r.consumer), ks.now())
	if isNew {
		ks.propagation.AddChanges(1)
		ks.Notify(event.Stream, "xgroup-createconsumer", key)
		if r.noAck {
			ks.propagation.Also("XGROUP", []byte("CREATECONSUMER"), key, r.group, r.consumer)
		} else {
			defer ks.alsoEmptyConsumer(key, r.group, consumer)
		}
	}
	consumer.Seen = ks.now()
	switch {
	case src.history:
		r.claim = -1
		replyReadHeader(c, key)
		ks.readHistory(c, r, key, s, src, consumer)
	case fresh || claims:
		replyReadHeader(c, key)
		if ks.readGroup(c, r, key, s, g, consumer, fresh) {
			ks.propagation.AddChanges(1)
		}
	default:
		return false
	}
	return true
}

func replyReadHeader(c *client.Conn, key []byte) {
	if c.Proto == 2 {
		c.Array(2)
	}
	c.Bulk(key)
}

// claimable reports whether the oldest pending entry has been idle long enough. Deleted entries are skipped.
func (ks *Keyspace) claimable(s *stream.Stream, g *stream.Group, idle int64, wake *int64) (yes bool) {
	g.Oldest(func(p *stream.Pending) bool {
		if !s.Exists(p.ID) {
			return true
		}
		*wake = min(*wake, p.Delivered)
		yes = max(ks.now()-p.Delivered, 0) >= idle
		return false
	})
	return yes
}

// readHistory replies with a consumer's pending entries. Mirrors t_stream.c:streamReplyWithRangeFromConsumerPEL, but also propagates the
// new delivery counts (redelivery-is-not-replicated).
func (ks *Keyspace) readHistory(c *client.Conn, r *reading, key []byte, s *stream.Stream, src *readSource, consumer *stream.Consumer) {
	last := src.group.Last.Append(nil)
	from, _ := src.after.Next()
	c.Deferred(func() (n int) {
		consumer.Pending.From(from, func(p *stream.Pending) bool {
			if r.count != 0 && int64(n) == r.count {
				return false
			}
			n++
			c.Array(2)
			if it := s.Range(p.ID, p.ID, false); it.Next() {
				replyStreamEntry(c, &it)
				p.Count++
				src.group.Redeliver(p, ks.now())
				ks.alsoClaim(key, r.group, p, last)
			} else {
				replyStreamID(c, p.ID)
				c.NullArray()
			}
			return true
		})
		return n
	})
}

// readGroup delivers entries to a consumer: first claimed ones, then new ones. It reports whether the PEL or the last delivered ID changed.
// Mirrors t_stream.c:streamReplyWithRange.
func (ks *Keyspace) readGroup(c *client.Conn, r *reading, key []byte, s *stream.Stream, g *stream.Group, consumer *stream.Consumer, fresh bool) (changed bool) {
	last := g.Last.Append(nil) // the old value; a propagated XGROUP SETID updates it
	given := func(p *stream.Pending) {
		consumer.Active = ks.now()
		ks.alsoClaim(key, r.group, p, last)
		changed = true
	}
	c.Deferred(func() (n int) {
		full := func() bool { return r.count != 0 && int64(n) == r.count }
		if r.claim != -1 {
			g.Oldest(func(p *stream.Pending) bool {
				idle := max(ks.now()-p.Delivered, 0) // the clock may have gone back
				if idle < r.claim {
					return false
				}
				it := s.Range(p.ID, p.ID, false)
				if !it.Next() {
					return true
				}
				c.Array(4)
				replyStreamEntry(c, &it)
				c.Int(idle)
				c.Int(p.Count)
				g.Assign(p, consumer)
				p.Count++
				g.Redeliver(p, ks.now())
				given(p)
				n++
				return !full()
			})
		}
		if !fresh || full() {
			return n
		}
		from, _ := g.Last.Next()
		read := false
		for it := s.Range(from, stream.MaxID, false); !full() && it.Next(); n++ {
			if it.ID.Compare(g.Last) > 0 {
				s.Read(g, it.ID)
				read = true
			}
			if r.claim != -1 {
				c.Array(4)
			} else {
				c.Array(2)
			}
			replyStreamEntry(c, &it)
			if r.claim != -1 {
				c.Int(0)
				c.Int(0)
			}
			if r.noAck {
				continue
			}
			p := g.Pending.Get(it.ID)
			if p == nil {
				p = g.Deliver(it.ID, consumer, ks.now(), 1)
			} else { // XGROUP SETID moved the last ID back
				g.Assign(p, consumer)
				p.Count = 1
				g.Redeliver(p, ks.now())
			}
			given(p)
		}
		if read {
			ks.alsoSetID(key, r.group, s, g)
			changed = true
		}
		return n
	})
	return changed
}

// alsoClaim propagates the delivery of an entry and the group's last delivered ID. Mirrors t_stream.c:streamPropagateXCLAIM.
func (ks *Keyspace) alsoClaim(key, group []byte, p *stream.Pending, last []byte) {
	if !ks.propagation.Enabled() {
		return
	}
	ks.propagation.Also("XCLAIM", key, group, []byte(p.Consumer.Name), []byte("0"), p.ID.Append(nil), []byte("TIME"), cstr.FormatInt(p.Delivered),
		[]byte("RETRYCOUNT"), cstr.FormatInt(p.Count), []byte("FORCE"), []byte("JUSTID"), []byte("LASTID"), last)
}

// alsoEmptyConsumer propagates a new consumer that has got no entry, so that no XCLAIM creates it. Redis does not
// (empty-consumer-is-not-replicated).
func (ks *Keyspace) alsoEmptyConsumer(key, group []byte, consumer *stream.Consumer) {
	if consumer.Pending.Len() == 0 {
		ks.propagation.Also("XGROUP", []byte("CREATECONSUMER"), key, group, []byte(consumer.Name))
	}
}

// alsoSetID propagates a group's last delivered ID. Mirrors t_stream.c:streamPropagateGroupID.
// The receiver limits ENTRIESREAD to the entries that were added, so that count is raised meanwhile if the group is ahead of it. Redis does
// not do that (entries-read-is-not-replicated).
func (ks *Keyspace) alsoSetID(key, group []byte, s *stream.Stream, g *stream.Group) {
	if g.Read != stream.Unknown && uint64(g.Read) > s.Added {
		setAdded := func(n int64) {
			ks.propagation.Also("XSETID", key, s.Last.Append(nil), []byte("ENTRIESADDED"), cstr.FormatInt(n))
		}
		setAdded(g.Read)
		defer setAdded(int64(s.Added))
	}
	ks.propagation.Also("XGROUP", []byte("SETID"), key, group, g.Last.Append(nil), []byte("ENTRIESREAD"), cstr.FormatInt(g.Read))
}
