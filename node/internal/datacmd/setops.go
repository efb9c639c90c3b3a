package datacmd

import (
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
	var result store.Members
	switch op {
	case union:
		result = ks.DB.Union(src)
	case inter:
		result.Names = slices.Collect(store.Common(src))
	case diff:
		result = ks.DB.Difference(src)
	}
	if dst == nil {
		c.TextSet(result.Names)
		return
	}
	var o *store.Object
	if len(result.Names) > 0 {
		o = result.Object()
	}
	ks.storeResult(dst, o, event.Set, c.Cmd.Name)
	c.Int(int64(len(result.Names)))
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
	for range store.Common(sets) {
		if count++; count == limit {
			break
		}
	}
	c.Int(count)
}
