package datacmd

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// zset looks up a sorted set for reading. It returns nil for a missing key; ok is false after a WRONGTYPE reply.
func (ks *Keyspace) zset(c *client.Conn, key []byte) (z *store.ZSet, ok bool) {
	o, ok := ks.lookup(c, key, store.SortedSet)
	if o == nil {
		return nil, ok
	}
	return o.ZSet(), ok
}

// zsetTarget is zset for a write command.
func (ks *Keyspace) zsetTarget(c *client.Conn, key []byte) (z *store.ZSet, ok bool) {
	o, ok := ks.lookupWrite(c, key, store.SortedSet)
	if o == nil {
		return nil, ok
	}
	return o.ZSet(), ok
}

const notFloat = "ERR value is not a valid float"

// scoreArg parses a score or replies. Mirrors object.c:getDoubleFromObjectOrReply.
func scoreArg(c *client.Conn, b []byte) (float64, bool) {
	f, ok := cstr.ParseDouble(b)
	if !ok {
		c.Err(notFloat)
	}
	return f, ok
}

// zadd mirrors t_zset.c:zaddGenericCommand.
func zadd(ks *Keyspace, c *client.Conn, incr bool) {
	var nx, xx, gt, lt, ch bool
	argv := c.Argv
	i := 2
options:
	for ; i < len(argv); i++ {
		switch table.Option(argv[i]) {
		case "nx":
			nx = true
		case "xx":
			xx = true
		case "ch":
			ch = true
		case "incr":
			incr = true
		case "gt":
			gt = true
		case "lt":
			lt = true
		default:
			break options
		}
	}
	pairs := argv[i:]
	switch {
	case len(pairs) == 0 || len(pairs)%2 != 0:
		c.SyntaxError()
		return
	case nx && xx:
		c.Err("ERR XX and NX options at the same time are not compatible")
		return
	case nx && (gt || lt) || gt && lt:
		c.Err("ERR GT, LT, and/or NX options at the same time are not compatible")
		return
	case incr && len(pairs) > 2:
		c.Err("ERR INCR option supports a single increment-element pair")
		return
	}
	scores := make([]float64, 0, 32) // a constant capacity keeps the scores of a short command on the stack
	for j := 0; j < len(pairs); j += 2 {
		score, ok := scoreArg(c, pairs[j])
		if !ok {
			return
		}
		scores = append(scores, score)
	}
	key := argv[1]
	z, ok := ks.zsetTarget(c, key)
	if !ok {
		return
	}
	added, updated := 0, 0
	processed, last := false, 0.0
	if z == nil && !xx {
		o := ks.DB.NewSortedSet(len(scores), len(pairs[1]))
		z = o.ZSet()
		ks.setKey(key, o, 0)
		ks.signalReady(key, o)
	} else if z != nil {
		z.Expect(len(scores))
	}
	for j := 0; z != nil && j < len(scores); j++ {
		member, score := pairs[2*j+1], scores[j]
		old, exists := z.Score(member)
		if exists && nx || !exists && xx {
			continue
		}
		if exists && incr {
			if score += old; math.IsNaN(score) {
				c.Err("ERR resulting score is not a number (NaN)")
				return
			}
		}
		if exists && (gt && score <= old || lt && score >= old) {
			continue
		}
		processed, last = true, score
		switch {
		case !exists:
			added++
		case score != old:
			updated++
		default:
			continue
		}
		z.Set(member, score)
	}
	if n := added + updated; n > 0 {
		ks.modifiedBy(key, n)
		name := "zadd"
		if incr {
			name = "zincr"
		}
		ks.Notify(event.ZSet, name, key)
	}
	switch {
	case incr && processed:
		c.Double(last)
	case incr:
		c.Null()
	case ch:
		c.Int(int64(added + updated))
	default:
		c.Int(int64(added))
	}
}

func zscore(ks *Keyspace, c *client.Conn) {
	z, ok := ks.zset(c, c.Argv[1])
	if score, there := scoreOf(z, c.Argv[2]); there {
		c.Double(score)
	} else if ok {
		c.Null()
	}
}

func zmscore(ks *Keyspace, c *client.Conn) { ks.scores(c, c.Null, c.Double) }

// zrank mirrors t_zset.c:zrankGenericCommand.
func zrank(ks *Keyspace, c *client.Conn, reverse bool) {
	withScore := len(c.Argv) == 4
	switch {
	case len(c.Argv) > 4:
		c.ArityError()
		return
	case withScore && !table.IsOption(c.Argv[3], "withscore"):
		c.SyntaxError()
		return
	}
	z, ok := ks.zset(c, c.Argv[1])
	if !ok {
		return
	}
	score, ok := scoreOf(z, c.Argv[2])
	if !ok {
		if withScore {
			c.NullArray()
		} else {
			c.Null()
		}
		return
	}
	member := string(c.Argv[2])
	rank := z.Rank(func(s store.Scored) bool {
		return s.Score > score || s.Score == score && s.Member >= member
	})
	if reverse {
		rank = z.Len() - 1 - rank
	}
	if withScore {
		c.Array(2)
	}
	c.Int(int64(rank))
	if withScore {
		c.Double(score)
	}
}

// replyScored replies with members and, if wanted, their scores: in RESP3 as pairs.
func replyScored(c *client.Conn, ms []store.Scored, scores bool) {
	if scores && c.Proto == 2 {
		c.Array(2 * len(ms))
	} else {
		c.Array(len(ms))
	}
	for _, m := range ms {
		if scores && c.Proto == 3 {
			c.Array(2)
		}
		c.Text(m.Member)
		if scores {
			c.Double(m.Score)
		}
	}
}

// zpopFrom removes up to n members from an end.
func (ks *Keyspace) zpopFrom(key []byte, z *store.ZSet, max bool, n int64) []store.Scored {
	var out []store.Scored
	for n > 0 && z.Len() > 0 {
		m := z.At(0)
		if max {
			m = z.At(z.Len() - 1)
		}
		z.Delete(m.Member)
		out = append(out, m)
		n--
	}
	ks.afterRemoval(key, z.Len(), len(out), event.ZSet, zpopName(max))
	return out
}

// zpopName returns the event name of a pop, which is also the command name in lower case.
func zpopName(max bool) string {
	if max {
		return "zpopmax"
	}
	return "zpopmin"
}

// zpop mirrors t_zset.c:zpopMinMaxCommand.
func zpop(ks *Keyspace, c *client.Conn, max bool) {
	n, counted, ok := popCount(c)
	if !ok {
		return
	}
	z, ok := ks.zsetTarget(c, c.Argv[1])
	switch {
	case !ok:
	case z == nil || n == 0:
		c.Array(0)
	case counted:
		replyScored(c, ks.zpopFrom(c.Argv[1], z, max, n), true)
	default:
		m := ks.zpopFrom(c.Argv[1], z, max, 1)[0]
		c.Array(2)
		c.Text(m.Member)
		c.Double(m.Score)
	}
}
