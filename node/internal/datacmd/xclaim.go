package datacmd

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/stream"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// claiming holds the options of XCLAIM and XAUTOCLAIM.
type claiming struct {
	idle    int64 // the minimum idle time, in milliseconds
	at      int64 // the new delivery time, in Unix milliseconds
	count   int64 // the new delivery count; -1 increments it
	force   bool  // entries that are not pending are claimed too
	onlyIDs bool  // JUSTID was given, so the delivery count stays
}

// idleArg parses min-idle-time.
func idleArg(c *client.Conn, b []byte) (int64, bool) {
	n, ok := resp.ParseInt(b)
	if !ok {
		c.Err("ERR Invalid min-idle-time argument for " + strings.ToUpper(c.Cmd.Name))
	}
	return max(n, 0), ok
}

// claimer looks up or creates the claiming consumer.
func (ks *Keyspace) claimer(c *client.Conn, g *stream.Group) (consumer *stream.Consumer, isNew bool) {
	consumer, isNew = g.AddConsumer(string(c.Argv[3]), ks.now())
	if isNew {
		ks.propagation.AddChanges(1)
		ks.Notify(event.Stream, "xgroup-createconsumer", c.Argv[1])
	}
	consumer.Seen = ks.now()
	return consumer, isNew
}

// claim assigns a pending entry to a consumer and replies with it. It returns false if the entry has not been idle long enough.
func (ks *Keyspace) claim(c *client.Conn, s *stream.Stream, g *stream.Group, p *stream.Pending, to *stream.Consumer, how *claiming) bool {
	if p.Consumer != nil && how.idle != 0 && ks.now()-p.Delivered < how.idle {
		return false
	}
	g.Assign(p, to)
	g.Redeliver(p, how.at)
	if how.count >= 0 {
		p.Count = how.count
	} else if !how.onlyIDs {
		p.Count++
	}
	if how.onlyIDs {
		replyStreamID(c, p.ID)
	} else {
		it := s.Range(p.ID, p.ID, false)
		it.Next()
		c.Array(2)
		replyStreamEntry(c, &it)
	}
	to.Active = ks.now()
	ks.claimed(c, g, p)
	return true
}

// claimed propagates the new state of a pending entry.
func (ks *Keyspace) claimed(c *client.Conn, g *stream.Group, p *stream.Pending) {
	ks.alsoClaim(c.Argv[1], c.Argv[2], p, g.Last.Append(nil))
	ks.propagation.AddChanges(1)
}

// xclaim mirrors t_stream.c:xclaimCommand.
func xclaim(ks *Keyspace, c *client.Conn) {
	s, g := ks.existingGroup(c)
	if g == nil {
		return
	}
	idle, ok := idleArg(c, c.Argv[4])
	if !ok {
		return
	}
	how := claiming{idle: idle, count: -1}
	var ids []stream.ID
	i := 5
	for ; i < len(c.Argv); i++ {
		id, _, ok := parseStreamID(c.Argv[i], 0, false)
		if !ok {
			break
		}
		ids = append(ids, id)
	}
	last, ok := ks.claimOptions(c, i, &how)
	if !ok {
		return
	}
	moved := last.Compare(g.Last) > 0
	if moved {
		g.Last = last
	}
	ks.propagation.Prevent()
	to, isNew := ks.claimer(c, g)
	if isNew {
		defer ks.alsoEmptyConsumer(c.Argv[1], c.Argv[2], to)
	}
	c.Deferred(func() (n int) {
		for _, id := range ids {
			p := g.Pending.Get(id)
			switch {
			case !s.Exists(id):
				if p != nil {
					ks.claimed(c, g, p)
					g.Acknowledge(p)
					moved = false
				}
				continue
			case p == nil && how.force:
				p = g.Deliver(id, nil, ks.now(), 1)
			case p == nil:
				continue
			}
			if ks.claim(c, s, g, p, to, &how) {
				moved = false // the propagated XCLAIM carries the last ID
				n++
			}
		}
		return n
	})
	if moved {
		ks.alsoSetID(c.Argv[1], c.Argv[2], s, g)
		ks.propagation.AddChanges(1)
	}
}

// claimOptions parses the options after the IDs of XCLAIM.
func (ks *Keyspace) claimOptions(c *client.Conn, i int, how *claiming) (last stream.ID, ok bool) {
	at := int64(-1)
	for ; i < len(c.Argv); i++ {
		number := func(name string) (n int64, ok bool) {
			i++
			if n, ok = resp.ParseInt(c.Argv[i]); !ok {
				c.Err("ERR Invalid " + name + " option argument for XCLAIM")
			}
			return n, ok
		}
		more := i+1 < len(c.Argv)
		switch opt := table.Option(c.Argv[i]); {
		case opt == "force":
			how.force = true
		case opt == "justid":
			how.onlyIDs = true
		case opt == "idle" && more:
			if at, ok = number("IDLE"); !ok {
				return last, false
			}
			at = ks.now() - at
		case opt == "time" && more:
			if at, ok = number("TIME"); !ok {
				return last, false
			}
		case opt == "retrycount" && more:
			if how.count, ok = number("RETRYCOUNT"); !ok {
				return last, false
			}
		case opt == "lastid" && more:
			i++
			if last, ok = streamIDArg(c, c.Argv[i]); !ok {
				return last, false
			}
		default:
			c.Err("ERR Unrecognized XCLAIM option '" + cstr.String(c.Argv[i]) + "'")
			return last, false
		}
	}
	if how.at = at; at < 0 || at > ks.now() {
		how.at = ks.now()
	}
	return last, true
}

// xautoClaim mirrors t_stream.c:xautoclaimCommand.
func xautoClaim(ks *Keyspace, c *client.Conn) {
	ks.DB.Lookup(c.Argv[1], ks.now()) // an expired key is deleted even if an argument is invalid
	how := claiming{count: -1, at: ks.now()}
	var ok bool
	if how.idle, ok = idleArg(c, c.Argv[4]); !ok {
		return
	}
	from, ok := streamStart(c, c.Argv[5])
	if !ok {
		return
	}
	count := int64(100)
	for i := 6; i < len(c.Argv); i++ {
		switch opt := table.Option(c.Argv[i]); {
		case opt == "count" && i+1 < len(c.Argv):
			i++
			if count, ok = c.BoundedArg(c.Argv[i], 1, math.MaxInt64/16, "COUNT must be > 0"); !ok {
				return
			}
		case opt == "justid":
			how.onlyIDs = true
		default:
			c.SyntaxError()
			return
		}
	}
	s, g := ks.existingGroup(c)
	if g == nil {
		return
	}
	ks.propagation.Prevent()
	to, isNew := ks.claimer(c, g)
	if isNew {
		defer ks.alsoEmptyConsumer(c.Argv[1], c.Argv[2], to)
	}
	attempts := count * 10 // not every entry examined is claimed
	var next stream.ID
	var gone []stream.ID
	start := len(c.Out)
	c.Deferred(func() (n int) {
		g.Pending.From(from, func(p *stream.Pending) bool {
			if attempts == 0 || count == 0 {
				next = p.ID
				return false
			}
			attempts--
			if !s.Exists(p.ID) {
				ks.claimed(c, g, p)
				g.Acknowledge(p)
				gone = append(gone, p.ID)
				count--
			} else if ks.claim(c, s, g, p, to, &how) {
				n++
				count--
			}
			return true
		})
		return n
	})
	claimed := append([]byte(nil), c.Out[start:]...)
	c.Out = c.Out[:start]
	c.Array(3)
	replyStreamID(c, next)
	c.Out = append(c.Out, claimed...)
	c.Array(len(gone))
	for _, id := range gone {
		replyStreamID(c, id)
	}
}
