package datacmd

import (
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// randomIndex returns a random number in [0, n).
func (ks *Keyspace) randomIndex(n int) int { return int(ks.Rand.Uint64() % uint64(n)) }

// draw returns count distinct random numbers in [0, size), sorted.
func (ks *Keyspace) draw(size, count int) []int {
	out := make([]int, 0, count)
	if count*3 > size { // a large share: use selection sampling
		for i := 0; len(out) < count; i++ {
			if ks.randomIndex(size-i) < count-len(out) {
				out = append(out, i)
			}
		}
		return out
	}
	seen := make(map[int]bool, count)
	for len(out) < count {
		if i := ks.randomIndex(size); !seen[i] {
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
			n += int64(len(o.ZSet().At(i).Member))
		} else {
			name, value := o.Dict().At(i)
			n += int64(len(name) + cstr.BoolInt(values)*len(value))
		}
	}
	return n
}

// mostRandom limits how many elements one command draws with repetition. Redis continues until it runs out of memory.
const mostRandom = 1 << 24

// randomElements mirrors t_set.c:srandmemberCommand, t_hash.c:hrandfieldCommand and t_zset.c:zrandmemberCommand. with names the option that
// asks for values, if the command has one.
func randomElements(ks *Keyspace, c *client.Conn, kind store.Kind, with string) {
	count, counted, values := int64(1), len(c.Argv) > 2, false
	if with == "" && len(c.Argv) > 3 {
		c.SyntaxError()
		return
	}
	if counted {
		var ok bool
		if count, ok = c.CountArg(c.Argv[2]); !ok {
			return
		}
		if len(c.Argv) > 4 || len(c.Argv) == 4 && !table.IsOption(c.Argv[3], with) {
			c.SyntaxError()
			return
		}
		if values = len(c.Argv) == 4; values && (count < -math.MaxInt64/2 || count > math.MaxInt64/2) {
			c.Err("ERR value is out of range")
			return
		}
	}
	o, ok := ks.lookup(c, c.Argv[1], kind)
	if !ok {
		return
	}
	if o != nil && kind == store.Hash {
		o = ks.withoutGone(c.Argv[1], o)
	}
	switch {
	case o == nil && !counted:
		c.Null()
		return
	case o == nil || count == 0:
		c.Array(0)
		return
	case count < -mostRandom:
		c.Err("ERR value is out of range")
		return
	}
	var picks []int
	switch size := o.Len(); {
	case count < 0 || count == 1:
		for range max(count, -count) {
			picks = append(picks, ks.randomIndex(size))
		}
	case count >= int64(size):
		for i := range size {
			if kind == store.SortedSet {
				i = size - 1 - i // t_zset.c:zuiNext begins at the end
			}
			picks = append(picks, i)
		}
	default:
		picks = ks.draw(size, int(count))
	}
	if count < 0 && ks.tooLarge(c, pickedBytes(o, picks, values)) {
		return
	}
	if counted {
		c.Array(len(picks) * (1 + cstr.BoolInt(values && c.Proto == 2)))
	}
	for _, i := range picks {
		if values && c.Proto == 3 {
			c.Array(2)
		}
		if kind == store.SortedSet {
			m := o.ZSet().At(i)
			c.Text(m.Member)
			if values {
				c.Double(m.Score)
			}
			continue
		}
		name, value := o.Dict().At(i)
		c.Text(name)
		if values {
			c.Bulk(value)
		}
	}
}

// withoutGone deletes a hash's expired fields and returns the hash, or nil if it became empty. Mirrors t_hash.c:hashTypeExpireIfNeeded.
func (ks *Keyspace) withoutGone(key []byte, o *store.Object) *store.Object {
	if o.Dict().Next() >= ks.now() || ks.DB.KeepExpired || ks.DB.ShowExpired {
		return o
	}
	ks.expireFields(o, math.MaxInt)
	return ks.DB.Held(string(key))
}
