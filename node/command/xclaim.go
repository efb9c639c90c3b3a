package command

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/stream"
)

func init() { register(map[string]handler{"xclaim": xclaim, "xautoclaim": xautoClaim}) }

// claiming is what XCLAIM and XAUTOCLAIM say.
type claiming struct {
	idle    int64 // only entries that were delivered so many ms ago
	at      int64 // the time of delivery that they get, ms
	count   int64 // how often they were delivered, -1: once more
	force   bool  // also entries that nobody was given
	onlyIDs bool  // the answer has no entries, and they do not count as delivered
}

// idleArg reads how long ago an entry must have been delivered.
func (c *Client) idleArg(b []byte) (int64, bool) {
	n, ok := table.ParseInt(b)
	if !ok {
		name := "XCLAIM"
		if c.cmd.Name == "xautoclaim" {
			name = "XAUTOCLAIM"
		}
		c.err("ERR Invalid min-idle-time argument for " + name)
	}
	return max(n, 0), ok
}

// claimer finds or makes the consumer that claims.
func (e *Engine) claimer(c *Client, g *stream.Group) *stream.Consumer {
	consumer, isNew := g.AddConsumer(string(c.argv[3]), e.now)
	if isNew {
		e.dirtied(1)
		e.event(streamEvents, "xgroup-createconsumer", c.argv[1])
	}
	consumer.Seen = e.now
	return consumer
}

// claim gives a pending entry to a consumer and answers it; false: it was delivered too lately.
func (e *Engine) claim(c *Client, s *stream.Stream, g *stream.Group, p *stream.Pending, to *stream.Consumer, how *claiming) bool {
	if p.Consumer != nil && how.idle != 0 && e.now-p.Delivered < how.idle {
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
		c.streamID(p.ID)
	} else {
		it := s.Range(p.ID, p.ID, false)
		it.Next()
		c.array(2)
		c.streamEntry(&it)
	}
	to.Active = e.now
	e.claimed(c, g, p)
	return true
}

// claimed repeats what became of a pending entry.
func (e *Engine) claimed(c *Client, g *stream.Group, p *stream.Pending) {
	e.alsoClaim(c.argv[1], c.argv[2], p, g.Last.Append(nil))
	e.dirtied(1)
}

// xclaim mirrors t_stream.c:xclaimCommand.
func xclaim(e *Engine, c *Client) {
	s, g, ok := e.groupOf(c)
	if !ok {
		return
	}
	if g == nil {
		c.noGroup()
		return
	}
	how := claiming{count: -1}
	if how.idle, ok = c.idleArg(c.argv[4]); !ok {
		return
	}
	var ids []stream.ID
	i := 5
	for ; i < len(c.argv); i++ {
		id, _, ok := parseStreamID(c.argv[i], 0, false)
		if !ok {
			break
		}
		ids = append(ids, id)
	}
	last, ok := e.claimOptions(c, i, &how)
	if !ok {
		return
	}
	moved := last.Compare(g.Last) > 0
	if moved {
		g.Last = last
	}
	e.repeatNothing()
	to := e.claimer(c, g)
	c.deferred(func() (n int) {
		for _, id := range ids {
			p := g.Pending.Get(id)
			switch {
			case !s.Exists(id):
				if p != nil {
					e.claimed(c, g, p)
					g.Acknowledge(p)
					moved = false
				}
				continue
			case p == nil && how.force:
				p = g.Deliver(id, nil, e.now, 1)
			case p == nil:
				continue
			}
			if e.claim(c, s, g, p, to, &how) {
				moved = false // what repeats it says so
				n++
			}
		}
		return n
	})
	if moved {
		e.alsoSetID(c.argv[1], c.argv[2], g)
		e.dirtied(1)
	}
}

// claimOptions reads what stands behind the IDs of XCLAIM.
func (e *Engine) claimOptions(c *Client, i int, how *claiming) (last stream.ID, ok bool) {
	at := int64(-1)
	for ; i < len(c.argv); i++ {
		number := func(name string) (n int64, ok bool) {
			i++
			if n, ok = table.ParseInt(c.argv[i]); !ok {
				c.err("ERR Invalid " + name + " option argument for XCLAIM")
			}
			return n, ok
		}
		more := i+1 < len(c.argv)
		switch opt := table.Option(c.argv[i]); {
		case opt == "force":
			how.force = true
		case opt == "justid":
			how.onlyIDs = true
		case opt == "idle" && more:
			if at, ok = number("IDLE"); !ok {
				return last, false
			}
			at = e.now - at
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
			if last, ok = c.streamIDArg(c.argv[i]); !ok {
				return last, false
			}
		default:
			c.err("ERR Unrecognized XCLAIM option '" + cString(c.argv[i]) + "'")
			return last, false
		}
	}
	if how.at = at; at < 0 || at > e.now {
		how.at = e.now
	}
	return last, true
}

// xautoClaim mirrors t_stream.c:xautoclaimCommand.
func xautoClaim(e *Engine, c *Client) {
	e.DB.Lookup(c.argv[1], e.now) // an expired key goes even if an argument is wrong
	how := claiming{count: -1, at: e.now}
	var ok bool
	if how.idle, ok = c.idleArg(c.argv[4]); !ok {
		return
	}
	from, ok := c.streamStart(c.argv[5])
	if !ok {
		return
	}
	count := int64(100)
	for i := 6; i < len(c.argv); i++ {
		switch opt := table.Option(c.argv[i]); {
		case opt == "count" && i+1 < len(c.argv):
			i++
			if count, ok = c.rangeArg(c.argv[i], 1, "COUNT must be > 0"); !ok {
				return
			}
			if count > math.MaxInt64/16 {
				c.err("ERR COUNT must be > 0")
				return
			}
		case opt == "justid":
			how.onlyIDs = true
		default:
			c.syntax()
			return
		}
	}
	s, g, ok := e.groupOf(c)
	if !ok {
		return
	}
	if g == nil {
		c.noGroup()
		return
	}
	e.repeatNothing()
	to := e.claimer(c, g)
	attempts := count * 10 // since not every one that is looked at is claimed
	var next stream.ID
	var gone []stream.ID
	start := len(c.Out)
	c.deferred(func() (n int) {
		g.Pending.From(from, func(p *stream.Pending) bool {
			if attempts == 0 || count == 0 {
				next = p.ID
				return false
			}
			attempts--
			if !s.Exists(p.ID) {
				e.claimed(c, g, p)
				g.Acknowledge(p)
				gone = append(gone, p.ID)
				count--
			} else if e.claim(c, s, g, p, to, &how) {
				n++
				count--
			}
			return true
		})
		return n
	})
	claimed := append([]byte(nil), c.Out[start:]...)
	c.Out = c.Out[:start]
	c.array(3)
	c.streamID(next)
	c.Out = append(c.Out, claimed...)
	c.array(len(gone))
	for _, id := range gone {
		c.streamID(id)
	}
}
