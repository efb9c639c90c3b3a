package datacmd

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// rangeType is the kind of a range's bounds.
type rangeType int

const (
	byAuto rangeType = iota // chosen by an option; ranks by default
	byRank
	byScore
	byLex
)

// bound is one end of a range by rank, by score or by member.
type bound struct {
	rank  int64
	score float64
	lex   string
	open  bool // the bound itself is not in the range
	inf   int  // -1 is the lexical minimum "-", and 1 the maximum "+"
}

func parseBound(t rangeType, b []byte) (bound, bool) {
	if t == byScore {
		open := len(b) > 0 && b[0] == '('
		if open {
			b = b[1:]
		}
		f, ok := cstr.FastFloat(b)
		return bound{score: f, open: open}, ok
	}
	switch {
	case cstr.String(b) == "-":
		return bound{inf: -1, open: true}, true
	case cstr.String(b) == "+":
		return bound{inf: 1, open: true}, true
	case len(b) > 0 && (b[0] == '(' || b[0] == '['):
		return bound{lex: string(b[1:]), open: b[0] == '('}, true
	}
	return bound{}, false
}

const (
	badScoreRange = "ERR min or max is not a float"
	badLexRange   = "ERR min or max not valid string range item"
)

// parseBounds parses both ends, or replies with an error. Mirrors t_zset.c:zslParseRange and zslParseLexRange, which rejects a bare
// integer.
func parseBounds(c *client.Conn, t rangeType, low, high []byte) (lo, hi bound, ok bool) {
	if t == byRank {
		if lo.rank, ok = c.IntArg(low); ok {
			hi.rank, ok = c.IntArg(high)
		}
		return lo, hi, ok
	}
	lo, ok1 := parseBound(t, low)
	hi, ok2 := parseBound(t, high)
	if ok1 && ok2 {
		return lo, hi, true
	}
	if t == byScore {
		c.Err(badScoreRange)
	} else {
		c.Err(badLexRange)
	}
	return lo, hi, false
}

// below reports whether m comes before a lower bound.
func (b bound) below(t rangeType, m store.Scored) bool {
	if t == byScore {
		return m.Score < b.score || b.open && m.Score == b.score
	}
	return b.inf == 1 || b.inf == 0 && (m.Member < b.lex || b.open && m.Member == b.lex)
}

// above reports whether m comes after an upper bound.
func (b bound) above(t rangeType, m store.Scored) bool {
	if t == byScore {
		return m.Score > b.score || b.open && m.Score == b.score
	}
	return b.inf == -1 || b.inf == 0 && (m.Member > b.lex || b.open && m.Member == b.lex)
}

// span returns the ranks [from, to) of a range, from <= to. A lexical range assumes equal scores. If they differ, span walks from one end,
// as Redis does (t_zset.c:zslNthInLexRange).
func span(z *store.ZSet, t rangeType, lo, hi bound, reverse bool) (from, to int) {
	if t == byRank {
		if from, to = rankSpan(lo.rank, hi.rank, z.Len()); reverse {
			return z.Len() - to, z.Len() - from
		}
		return from, to
	}
	if t == byScore || z.Len() == 0 || z.At(0).Score == z.At(z.Len()-1).Score {
		from = z.Rank(func(m store.Scored) bool { return !lo.below(t, m) })
		to = z.Rank(func(m store.Scored) bool { return hi.above(t, m) })
		return from, max(from, to)
	}
	if lo.below(t, z.At(z.Len()-1)) || hi.above(t, z.At(0)) {
		return 0, 0
	}
	if lo.inf < 0 && hi.inf > 0 {
		return 0, z.Len()
	}
	ms := z.All()
	if reverse {
		for to = len(ms); to > 0 && hi.above(t, ms[to-1]); {
			to--
		}
		for from = to; from > 0 && !lo.below(t, ms[from-1]); {
			from--
		}
		return from, to
	}
	for from < len(ms) && lo.below(t, ms[from]) {
		from++
	}
	for to = from; to < len(ms) && !hi.above(t, ms[to]); {
		to++
	}
	return from, to
}

// rankSpan converts inclusive start and end indexes, where negative ones count from the end, to [from, to).
func rankSpan(start, end int64, n int) (from, to int) {
	size := int64(n)
	if start < 0 {
		start = max(start+size, 0)
	}
	if end < 0 {
		end += size
	}
	end = min(end, size-1)
	if start > end {
		return 0, 0
	}
	return int(start), int(end + 1)
}

// zrange mirrors t_zset.c:zrangeGenericCommand. The source key is argv[at]. If fixed is set, no option may change type or direction.
func zrange(ks *Keyspace, c *client.Conn, at int, stores bool, t rangeType, reverse, fixed bool) {
	argv := c.Argv
	withScores, offset, limit := false, int64(0), int64(-1)
	for i := at + 3; i < len(argv); i++ {
		switch opt := table.Option(argv[i]); {
		case opt == "withscores" && !stores:
			withScores = true
		case opt == "limit" && i+2 < len(argv):
			var ok bool
			if offset, ok = c.IntArg(argv[i+1]); !ok {
				return
			}
			if limit, ok = c.IntArg(argv[i+2]); !ok {
				return
			}
			i += 2
		case opt == "rev" && !fixed && !reverse:
			reverse = true
		case opt == "bylex" && t == byAuto:
			t = byLex
		case opt == "byscore" && t == byAuto:
			t = byScore
		default:
			c.SyntaxError()
			return
		}
	}
	if t == byAuto {
		t = byRank
	}
	switch {
	case limit != -1 && t == byRank:
		c.Err("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
		return
	case withScores && t == byLex:
		c.Err("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
		return
	}
	low, high := argv[at+1], argv[at+2]
	if reverse && t != byRank {
		low, high = high, low
	}
	lo, hi, ok := parseBounds(c, t, low, high)
	if !ok {
		return
	}
	z, ok := ks.zset(c, argv[at])
	if !ok {
		return
	}
	var out []store.Scored
	if z != nil {
		from, to := span(z, t, lo, hi, reverse)
		if t != byRank {
			from, to = window(from, to, offset, limit, reverse)
		}
		out = slices.AppendSeq(make([]store.Scored, 0, to-from), z.Range(from, to))
		if reverse {
			slices.Reverse(out)
		}
	}
	if !stores {
		replyScored(c, out, withScores)
		return
	}
	result := ks.DB.NewSortedSet(len(out)*cstr.BoolInt(t == byRank), 0).ZSet() // Redis presizes only for ranks
	for _, m := range out {
		result.Add(m)
	}
	ks.storeZSet(c, argv[1], result, "zrangestore")
}

// window applies LIMIT to the ranks [from, to); a negative limit takes all, a negative offset nothing.
func window(from, to int, offset, limit int64, reverse bool) (int, int) {
	n := int64(to-from) - offset
	if offset < 0 || n <= 0 {
		return 0, 0
	}
	if limit >= 0 {
		n = min(n, limit)
	}
	if reverse {
		return to - int(offset+n), to - int(offset)
	}
	return from + int(offset), from + int(offset+n)
}

// storeZSet stores a result and replies with its size. An empty result deletes the key.
func (ks *Keyspace) storeZSet(c *client.Conn, key []byte, z *store.ZSet, eventName string) {
	var o *store.Object
	if z.Len() > 0 {
		o = z.Object()
	}
	ks.storeResult(key, o, event.ZSet, eventName)
	c.Int(int64(z.Len()))
}

func zcount(ks *Keyspace, c *client.Conn, t rangeType) {
	lo, hi, ok := parseBounds(c, t, c.Argv[2], c.Argv[3])
	if !ok {
		return
	}
	z, ok := ks.zset(c, c.Argv[1])
	if !ok {
		return
	}
	n := 0
	if z != nil {
		from, to := span(z, t, lo, hi, false)
		n = to - from
	}
	c.Int(int64(n))
}

// zremRange mirrors t_zset.c:zremrangeGenericCommand.
func zremRange(ks *Keyspace, c *client.Conn, t rangeType) {
	lo, hi, ok := parseBounds(c, t, c.Argv[2], c.Argv[3])
	if !ok {
		return
	}
	o := ks.writeOr(c, store.SortedSet, replyZero)
	if o == nil {
		return
	}
	z := o.ZSet()
	from, to := span(z, t, lo, hi, false)
	for range to - from {
		z.Delete(z.At(from).Member)
	}
	if to > from {
		ks.afterRemoval(c.Argv[1], z.Len(), to-from, event.ZSet, c.Cmd.Name)
	}
	c.Int(int64(to - from))
}

// zrangeBy returns the handler of a legacy command with a fixed range type and direction.
func zrangeBy(t rangeType, reverse bool) handler {
	return func(ks *Keyspace, c *client.Conn) { zrange(ks, c, 1, false, t, reverse, true) }
}
