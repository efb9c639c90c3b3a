package datacmd

import (
	"cmp"
	"iter"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// sets looks up the operands, with nil for a missing key. It returns false after a WRONGTYPE reply.
func (ks *Keyspace) sets(c *client.Conn, keys [][]byte) ([]*store.Dict, bool) {
	out := make([]*store.Dict, len(keys))
	for i, k := range keys {
		var ok bool
		if out[i], ok = ks.set(c, k); !ok {
			return nil, false
		}
	}
	return out, true
}

// combineSets mirrors t_set.c:sinterGenericCommand and sunionDiffGenericCommand. If dst is nil, it replies with the result.
func combineSets(ks *Keyspace, c *client.Conn, keys [][]byte, op setOp, dst []byte) {
	src, ok := ks.sets(c, keys)
	if !ok {
		return
	}
	out := ks.DB.NewMembers()
	switch op {
	case union:
		for _, d := range src {
			addAll(out.Dict(), d)
		}
	case inter:
		out = ks.DB.NewCommonMembers()
		for name := range commonMembers(src) {
			out.Dict().Add([]byte(name))
		}
	case diff:
		if src[0] != nil {
			src[0].All(func(name string, _ []byte) {
				if !slices.ContainsFunc(src[1:], func(d *store.Dict) bool { return isMember(d, []byte(name)) == 1 }) {
					out.Dict().Add([]byte(name))
				}
			})
		}
	}
	n := out.Dict().Len()
	if dst == nil {
		c.Set(n)
		out.Dict().All(func(name string, _ []byte) { c.Text(name) })
		return
	}
	if out.Dict().Pack(); n == 0 {
		out = nil
	}
	ks.storeResult(dst, out, event.Set, c.Cmd.Name)
	c.Int(int64(n))
}

func addAll(to, from *store.Dict) {
	if from != nil {
		from.All(func(name string, _ []byte) { to.Add([]byte(name)) })
	}
}

// commonMembers yields the members of the smallest set that all others have.
func commonMembers(src []*store.Dict) iter.Seq[string] {
	return func(yield func(string) bool) {
		if slices.Contains(src, nil) {
			return
		}
		bySize := slices.SortedStableFunc(slices.Values(src), func(a, b *store.Dict) int { return cmp.Compare(a.Len(), b.Len()) })
		for i := range bySize[0].Len() {
			name, _ := bySize[0].At(i)
			lacks := func(d *store.Dict) bool { return isMember(d, []byte(name)) == 0 }
			if !slices.ContainsFunc(bySize[1:], lacks) && !yield(name) {
				return
			}
		}
	}
}

// sinterCard mirrors t_set.c:sinterCardCommand.
func sinterCard(ks *Keyspace, c *client.Conn) {
	n, ok := c.RangeArg(c.Argv[1], 1, "numkeys should be greater than 0")
	if !ok {
		return
	}
	if n > int64(len(c.Argv)-2) {
		c.Err("ERR Number of keys can't be greater than number of args")
		return
	}
	limit := int64(0)
	for i := 2 + int(n); i < len(c.Argv); i += 2 {
		if !table.IsOption(c.Argv[i], "limit") || i+1 >= len(c.Argv) {
			c.SyntaxError()
			return
		}
		if limit, ok = c.RangeArg(c.Argv[i+1], 0, "LIMIT can't be negative"); !ok {
			return
		}
	}
	sets, ok := ks.sets(c, c.Argv[2:2+n])
	if !ok {
		return
	}
	count := int64(0)
	for range commonMembers(sets) {
		if count++; count == limit {
			break
		}
	}
	c.Int(count)
}
