package datacmd

import (
	"cmp"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// setOp is an operation on several sets.
type setOp int

const (
	union setOp = iota
	inter
	diff
)

// source is one operand: a sorted set, or a set whose members all score 1.
type source struct {
	value  *store.Object // nil if the key does not exist
	weight float64
}

// source looks up an operand. It returns false after a WRONGTYPE reply.
func (ks *Keyspace) source(c *client.Conn, key []byte) (source, bool) {
	o := ks.lookupRead(key)
	if o != nil && o.Kind != store.SortedSet && o.Kind != store.Set {
		c.Err(wrongType)
		return source{}, false
	}
	return source{o, 1}, true
}

func (s source) len() int {
	if s.value == nil {
		return 0
	}
	return s.value.Len()
}

func (s source) score(member string) (float64, bool) {
	switch {
	case s.value == nil:
		return 0, false
	case s.value.Kind == store.Set:
		return 1, isMember(s.value.Dict(), []byte(member)) == 1
	}
	return s.value.ZSet().Score([]byte(member))
}

func (s source) members(yield func(store.Scored) bool) {
	if s.value != nil && s.value.Kind == store.SortedSet {
		s.value.ZSet().Range(0, s.len())(yield)
		return
	}
	for i := range s.len() {
		if name, _ := s.value.Dict().At(i); !yield(store.Scored{Member: name, Score: 1}) {
			return
		}
	}
}

// combination holds the options that follow the keys.
type combination struct {
	aggregate func(a, b float64) float64
	scores    bool
	limit     int64 // zero means no limit
}

// zcombine mirrors t_zset.c:zunionInterDiffGenericCommand.
func zcombine(ks *Keyspace, c *client.Conn, op setOp, stores, count bool) {
	at := 1 + cstr.BoolInt(stores)
	n, ok := c.IntArg(c.Argv[at])
	switch {
	case !ok:
		return
	case n < 1:
		c.Err("ERR at least 1 input key is needed for '" + c.Cmd.Name + "' command")
		return
	case n > int64(len(c.Argv)-at-1):
		c.SyntaxError()
		return
	}
	keys := c.Argv[at+1 : at+1+int(n)]
	src := make([]source, len(keys))
	for i, k := range keys {
		if src[i], ok = ks.source(c, k); !ok {
			return
		}
	}
	how, ok := parseCombination(c, c.Argv[at+1+int(n):], src, op, stores, count)
	if !ok {
		return
	}
	if op != diff {
		slices.SortStableFunc(src, func(a, b source) int { return cmp.Compare(a.len(), b.len()) })
	}
	var members []store.Scored
	switch op {
	case union:
		members = unite(src, how)
	case inter:
		members = intersect(src, how)
	case diff:
		members = subtract(src)
	}
	if count {
		c.Int(int64(len(members)))
		return
	}
	slices.SortFunc(members, store.Scored.Compare)
	if !stores {
		replyScored(c, members, how.scores)
		return
	}
	ks.storeZSet(c, c.Argv[1], ks.DB.NewSortedSetOf(members), c.Cmd.Name)
}

// parseCombination parses WEIGHTS, AGGREGATE, WITHSCORES and LIMIT or replies.
func parseCombination(c *client.Conn, argv [][]byte, src []source, op setOp, stores, count bool) (how combination, ok bool) {
	how.aggregate = sum
	for len(argv) > 0 {
		opt := table.Option(argv[0])
		switch {
		case opt == "weights" && op != diff && !count && len(argv) > len(src):
			for i := range src {
				if src[i].weight, ok = cstr.ParseDouble(argv[1+i]); !ok {
					c.Err("ERR weight value is not a float")
					return how, false
				}
			}
			argv = argv[1+len(src):]
		case opt == "aggregate" && op != diff && !count && len(argv) >= 2:
			switch table.Option(argv[1]) {
			case "sum":
				how.aggregate = sum
			case "min":
				how.aggregate = func(a, b float64) float64 { return better(a, b, b < a) }
			case "max":
				how.aggregate = func(a, b float64) float64 { return better(a, b, b > a) }
			default:
				c.SyntaxError()
				return how, false
			}
			argv = argv[2:]
		case opt == "withscores" && !stores && !count:
			how.scores = true
			argv = argv[1:]
		case opt == "limit" && count && len(argv) >= 2:
			if how.limit, ok = c.RangeArg(argv[1], 0, "LIMIT can't be negative"); !ok {
				return how, false
			}
			argv = argv[2:]
		default:
			c.SyntaxError()
			return how, false
		}
	}
	return how, true
}

// sum returns a + b, or 0 for opposite infinities.
func sum(a, b float64) float64 { return number(a + b) }

// better returns b if is holds, and otherwise a. Unlike min and max, this keeps the first of two zeros and ignores a NaN in b.
func better(a, b float64, is bool) float64 {
	if is {
		return b
	}
	return a
}

// number turns NaN into 0.
func number(f float64) float64 {
	if math.IsNaN(f) {
		return 0
	}
	return f
}

// unite needs the largest source last.
func unite(src []source, how combination) []store.Scored {
	least := src[len(src)-1].len()
	members, position := make([]store.Scored, 0, least), make(map[string]int, least)
	for _, s := range src {
		for m := range s.members {
			m.Score = number(s.weight * m.Score)
			if i, seen := position[m.Member]; seen {
				members[i].Score = how.aggregate(members[i].Score, m.Score)
			} else {
				position[m.Member], members = len(members), append(members, m)
			}
		}
	}
	return members
}

func intersect(src []source, how combination) (common []store.Scored) {
members:
	for m := range src[0].members {
		score := number(src[0].weight * m.Score)
		for _, s := range src[1:] {
			other, ok := s.score(m.Member)
			if !ok {
				continue members
			}
			score = how.aggregate(score, other*s.weight)
		}
		common = append(common, store.Scored{Member: m.Member, Score: score})
		if int64(len(common)) == how.limit {
			break
		}
	}
	return common
}

func subtract(src []source) (left []store.Scored) {
	for m := range src[0].members {
		if !slices.ContainsFunc(src[1:], func(s source) bool { _, in := s.score(m.Member); return in }) {
			left = append(left, m)
		}
	}
	return left
}
