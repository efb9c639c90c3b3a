package datacmd

import (
	"bytes"
	"cmp"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// lset mirrors t_list.c:lsetCommand.
func lset(ks *Keyspace, c *client.Conn) {
	o := ks.writeOr(c, store.List, replyNoSuchKey)
	if o == nil {
		return
	}
	i, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if c.MustObey() { // the writer has accepted the index, so if that is wider than 32 bits, it has used the low ones (lset-index-wraps)
		i = int64(int32(i))
	}
	o.Grow(c.Argv[3])
	if i < 0 {
		i += int64(o.Len())
	}
	if i < 0 || i >= int64(o.Len()) {
		c.Err("ERR index out of range")
		return
	}
	o.Replace(int(i), c.Argv[3])
	o.Shrunk()
	ks.updated(c.Argv[1], 1, event.List, "lset")
	c.OK()
}

// linsert mirrors t_list.c:linsertCommand.
func linsert(ks *Keyspace, c *client.Conn) {
	after, ok := c.EitherArg(c.Argv[2], "after", "before")
	if !ok {
		return
	}
	o := ks.writeOr(c, store.List, replyZero)
	if o == nil {
		return
	}
	o.Grow(c.Argv[4])
	pivot := positions(o, c.Argv[3], 1, 1, 0)
	if len(pivot) == 0 {
		c.Int(-1)
		return
	}
	o.Insert(int(pivot[0])+cstr.BoolInt(after), c.Argv[4])
	ks.updated(c.Argv[1], 1, event.List, "linsert")
	c.Int(int64(o.Len()))
}

// lrem mirrors t_list.c:lremCommand.
func lrem(ks *Keyspace, c *client.Conn) {
	count, ok := c.CountArg(c.Argv[2])
	if !ok {
		return
	}
	o := ks.writeOr(c, store.List, replyZero)
	if o == nil {
		return
	}
	most := cmp.Or(int(max(count, -count)), o.Len())
	removed := o.Remove(c.Argv[3], most, count < 0)
	if removed > 0 {
		ks.listShrunk(c.Argv[1], o, removed, "lrem")
	}
	c.Int(int64(removed))
}

// listShrunk is afterRemoval for a list, which may fit in one listpack again.
func (ks *Keyspace) listShrunk(key []byte, o *store.Object, removed int, name string) {
	o.Shrunk()
	ks.afterRemoval(key, o.Len(), removed, event.List, name)
}

// ltrim mirrors t_list.c:ltrimCommand.
func ltrim(ks *Keyspace, c *client.Conn) {
	start, end, o, ok := ks.rangeArgs(c, store.List)
	if !ok {
		return
	}
	if o != nil {
		n := o.Len()
		from, to := rankSpan(start, end, n)
		o.Trim(from, n-to)
		ks.listShrunk(c.Argv[1], o, n-(to-from), "ltrim") // even if nothing was removed
	}
	c.OK()
}

func lindex(ks *Keyspace, c *client.Conn) {
	o := ks.readOr(c, store.List, (*client.Conn).Null)
	if o == nil {
		return
	}
	i, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if i < 0 {
		i += int64(o.Len())
	}
	if i < 0 || i >= int64(o.Len()) {
		c.Null()
		return
	}
	c.Bulk(o.Item(int(i)))
}

// lpos mirrors t_list.c:lposCommand.
func lpos(ks *Keyspace, c *client.Conn) {
	rank, count, most := int64(1), int64(-1), int64(0)
	for i := 3; i < len(c.Argv); i += 2 {
		opt, ok := table.Option(c.Argv[i]), false
		switch {
		case i+1 == len(c.Argv):
			c.SyntaxError()
		case opt == "rank":
			if rank, ok = c.CountArg(c.Argv[i+1]); ok && rank == 0 {
				c.Err("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list")
				ok = false
			}
		case opt == "count":
			count, ok = c.RangeArg(c.Argv[i+1], 0, "COUNT can't be negative")
		case opt == "maxlen":
			most, ok = c.RangeArg(c.Argv[i+1], 0, "MAXLEN can't be negative")
		default:
			c.SyntaxError()
		}
		if !ok {
			return
		}
	}
	o, ok := ks.lookup(c, c.Argv[1], store.List)
	if !ok {
		return
	}
	var found []int64
	if o != nil {
		found = positions(o, c.Argv[2], rank, max(count, 0)+int64(cstr.BoolInt(count < 0)), most)
	}
	switch {
	case count >= 0:
		c.Array(len(found))
		for _, i := range found {
			c.Int(i)
		}
	case len(found) == 0:
		c.Null()
	default:
		c.Int(found[0])
	}
}

// positions returns the indexes of item, starting at its rank-th match (from the tail if rank is negative). count limits the results and
// most the items examined; 0 means no limit.
func positions(o *store.Object, item []byte, rank, count, most int64) []int64 {
	var out []int64
	first, n, step := 0, o.Len(), 1
	if rank < 0 {
		first, step, rank = n-1, -1, -rank
	}
	if most > 0 {
		n = int(min(int64(n), most))
	}
	for at, it := range o.Walk(first, n, step) {
		if !bytes.Equal(it, item) {
			continue
		}
		if rank--; rank > 0 {
			continue
		}
		if out = append(out, int64(at)); int64(len(out)) == count {
			break
		}
	}
	return out
}
