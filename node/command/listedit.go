package command

import (
	"bytes"
	"cmp"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
)

// Commands that look for elements of a list, or change some in the middle.
func init() {
	register(map[string]handler{"lset": lset, "linsert": linsert, "lrem": lrem, "ltrim": ltrim, "lpos": lpos, "lindex": lindex})
}

// lset mirrors t_list.c:lsetCommand.
func lset(e *Engine, c *Client) {
	o, ok := e.target(c, c.argv[1], store.List)
	if !ok {
		return
	}
	if o == nil {
		c.err("ERR no such key")
		return
	}
	i, ok := c.intArg(c.argv[2])
	if !ok {
		return
	}
	o.Grow(c.argv[3])
	i = int64(int32(i)) // as t_list.c:listTypeReplaceAtIndex takes it
	if i < 0 {
		i += int64(o.Len())
	}
	if i < 0 || i >= int64(o.Len()) {
		c.err("ERR index out of range")
		return
	}
	o.Replace(int(i), c.argv[3])
	o.Shrunk()
	e.touched(c.argv[1])
	e.event(listEvents, "lset", c.argv[1])
	c.ok()
}

// linsert mirrors t_list.c:linsertCommand.
func linsert(e *Engine, c *Client) {
	after := table.IsOption(c.argv[2], "after")
	if !after && !table.IsOption(c.argv[2], "before") {
		c.syntax()
		return
	}
	o, ok := e.target(c, c.argv[1], store.List)
	if !ok {
		return
	}
	if o == nil {
		c.int(0)
		return
	}
	o.Grow(c.argv[4])
	pivot := positions(o, c.argv[3], 1, 1, 0)
	if len(pivot) == 0 {
		c.int(-1)
		return
	}
	o.Insert(int(pivot[0])+b2i(after), c.argv[4])
	e.touched(c.argv[1])
	e.event(listEvents, "linsert", c.argv[1])
	c.int(int64(o.Len()))
}

// lrem mirrors t_list.c:lremCommand.
func lrem(e *Engine, c *Client) {
	count, ok := c.countArg(c.argv[2])
	if !ok {
		return
	}
	o, ok := e.target(c, c.argv[1], store.List)
	if !ok {
		return
	}
	if o == nil {
		c.int(0)
		return
	}
	most := cmp.Or(int(max(count, -count)), o.Len())
	removed := o.Remove(c.argv[3], most, count < 0)
	if removed > 0 {
		e.listShrunk(c.argv[1], o, removed, "lrem")
	}
	c.int(int64(removed))
}

// listShrunk is shrunk for a list, which may fit one listpack again.
func (e *Engine) listShrunk(key []byte, o *store.Object, removed int, name string) {
	o.Shrunk()
	e.shrunk(key, o.Len(), removed, listEvents, name)
}

// ltrim mirrors t_list.c:ltrimCommand.
func ltrim(e *Engine, c *Client) {
	start, end, o, ok := e.rangeArgs(c, store.List)
	if !ok {
		return
	}
	if o != nil {
		n := o.Len()
		from, to := rankSpan(start, end, n)
		o.Trim(from, n-to)
		e.listShrunk(c.argv[1], o, n-(to-from), "ltrim") // also where nothing went
	}
	c.ok()
}

func lindex(e *Engine, c *Client) {
	o, ok := e.lookup(c, c.argv[1], store.List)
	if !ok {
		return
	}
	if o == nil {
		c.null()
		return
	}
	i, ok := c.intArg(c.argv[2])
	if !ok {
		return
	}
	if i < 0 {
		i += int64(o.Len())
	}
	if i < 0 || i >= int64(o.Len()) {
		c.null()
		return
	}
	c.bulk(o.Item(int(i)))
}

// lpos mirrors t_list.c:lposCommand.
func lpos(e *Engine, c *Client) {
	rank, count, most := int64(1), int64(-1), int64(0)
	for i := 3; i < len(c.argv); i += 2 {
		opt, ok := table.Option(c.argv[i]), false
		switch {
		case i+1 == len(c.argv):
			c.syntax()
		case opt == "rank":
			if rank, ok = c.countArg(c.argv[i+1]); ok && rank == 0 {
				c.err("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list")
				ok = false
			}
		case opt == "count":
			count, ok = c.rangeArg(c.argv[i+1], 0, "COUNT can't be negative")
		case opt == "maxlen":
			most, ok = c.rangeArg(c.argv[i+1], 0, "MAXLEN can't be negative")
		default:
			c.syntax()
		}
		if !ok {
			return
		}
	}
	o, ok := e.lookup(c, c.argv[1], store.List)
	if !ok {
		return
	}
	var found []int64
	if o != nil {
		found = positions(o, c.argv[2], rank, max(count, 0)+int64(b2i(count < 0)), most)
	}
	switch {
	case count >= 0:
		c.array(len(found))
		for _, i := range found {
			c.int(i)
		}
	case len(found) == 0:
		c.null()
	default:
		c.int(found[0])
	}
}

// positions are those of an item from its match of a rank on, which counts from the end if it is negative: up to count, 0: all, among the
// first most items, 0: all.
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
