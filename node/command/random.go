package command

import (
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
)

func init() {
	register(map[string]handler{
		"srandmember": func(e *Engine, c *Client) { randomElements(e, c, store.Set, "") },
		"hrandfield":  func(e *Engine, c *Client) { randomElements(e, c, store.Hash, "withvalues") },
		"zrandmember": func(e *Engine, c *Client) { randomElements(e, c, store.SortedSet, "withscores") },
	})
}

// below is a number from 0 to n-1, by chance.
func (e *Engine) below(n int) int { return int(e.rand.Uint64() % uint64(n)) }

// draw is count different numbers below size, in order.
func (e *Engine) draw(size, count int) []int {
	out := make([]int, 0, count)
	if count*3 > size { // most of them: each has its chance in turn
		for i := 0; len(out) < count; i++ {
			if e.below(size-i) < count-len(out) {
				out = append(out, i)
			}
		}
		return out
	}
	seen := make(map[int]bool, count)
	for len(out) < count {
		if i := e.below(size); !seen[i] {
			seen[i] = true
			out = append(out, i)
		}
	}
	slices.Sort(out)
	return out
}

// pickedBytes is the total length of some elements of a collection.
func pickedBytes(o *store.Object, picks []int, values bool) (n int64) {
	for _, i := range picks {
		if o.Kind == store.SortedSet {
			n += int64(len(o.ZSet.At(i).Member))
		} else {
			name, value := o.Dict.At(i)
			n += int64(len(name) + b2i(values)*len(value))
		}
	}
	return n
}

// mostRandom bounds how many elements one command draws with repetition. Redis goes on until memory is full.
const mostRandom = 1 << 24

// randomElements mirrors t_set.c:srandmemberCommand, t_hash.c:hrandfieldCommand and t_zset.c:zrandmemberCommand. With is the option that
// asks for values, "": there is none.
func randomElements(e *Engine, c *Client, kind store.Kind, with string) {
	count, counted, values := int64(1), len(c.argv) > 2, false
	if with == "" && len(c.argv) > 3 {
		c.syntax()
		return
	}
	if counted {
		var ok bool
		if count, ok = c.countArg(c.argv[2]); !ok {
			return
		}
		if len(c.argv) > 4 || len(c.argv) == 4 && !table.IsOption(c.argv[3], with) {
			c.syntax()
			return
		}
		if values = len(c.argv) == 4; values && (count < -math.MaxInt64/2 || count > math.MaxInt64/2) {
			c.err("ERR value is out of range")
			return
		}
	}
	o, ok := e.lookup(c, c.argv[1], kind)
	if !ok {
		return
	}
	if o != nil && kind == store.Hash {
		o = e.withoutGone(c.argv[1], o)
	}
	switch {
	case o == nil && !counted:
		c.null()
		return
	case o == nil || count == 0:
		c.array(0)
		return
	case count < -mostRandom:
		c.err("ERR value is out of range")
		return
	}
	var picks []int
	switch size := o.Len(); {
	case count < 0 || count == 1:
		for range max(count, -count) {
			picks = append(picks, e.below(size))
		}
	case count >= int64(size):
		for i := range size {
			if kind == store.SortedSet {
				i = size - 1 - i // t_zset.c:zuiNext begins at the end
			}
			picks = append(picks, i)
		}
	default:
		picks = e.draw(size, int(count))
	}
	if count < 0 && e.tooLarge(c, pickedBytes(o, picks, values)) {
		return
	}
	if counted {
		c.array(len(picks) * (1 + b2i(values && c.resp == 2)))
	}
	for _, i := range picks {
		if values && c.resp == 3 {
			c.array(2)
		}
		if kind == store.SortedSet {
			m := o.ZSet.At(i)
			c.text(m.Member)
			if values {
				c.double(m.Score)
			}
			continue
		}
		name, value := o.Dict.At(i)
		c.text(name)
		if values {
			c.bulk(value)
		}
	}
}

// withoutGone is a hash after its fields that are gone were deleted, nil if none is left. Mirrors t_hash.c:hashTypeExpireIfNeeded.
func (e *Engine) withoutGone(key []byte, o *store.Object) *store.Object {
	if o.Dict.Next() >= e.now || e.DB.KeepExpired || e.DB.ShowExpired {
		return o
	}
	e.expireFields(o, math.MaxInt)
	return e.DB.Held(string(key))
}
