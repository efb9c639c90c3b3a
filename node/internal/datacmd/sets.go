package datacmd

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// set looks up a set for reading. It returns nil for a missing key.
func (ks *Keyspace) set(c *client.Conn, key []byte) (*store.Dict, bool) {
	o, ok := ks.lookup(c, key, store.Set)
	if o == nil {
		return nil, ok
	}
	return o.Dict(), ok
}

// sadd mirrors t_set.c:saddCommand.
func sadd(ks *Keyspace, c *client.Conn) {
	o, ok := ks.lookupWrite(c, c.Argv[1], store.Set)
	if !ok {
		return
	}
	if o == nil {
		o = ks.DB.NewSet(c.Argv[2], len(c.Argv)-2)
		ks.setKey(c.Argv[1], o, 0)
	} else {
		o.Dict().Expect(len(c.Argv) - 2)
	}
	n := 0
	for _, m := range c.Argv[2:] {
		n += cstr.BoolInt(o.Dict().Add(m))
	}
	if n > 0 {
		ks.updated(c.Argv[1], n, event.Set, "sadd")
	}
	c.Int(int64(n))
}

// removeMembers implements SREM, HDEL and ZREM, whose events have the command's name.
func removeMembers(ks *Keyspace, c *client.Conn, kind store.Kind, class event.Class) {
	o := ks.writeOr(c, kind, replyZero)
	if o == nil {
		return
	}
	n := 0
	for _, m := range c.Argv[2:] {
		if kind == store.SortedSet {
			n += cstr.BoolInt(o.ZSet().Delete(string(m)))
		} else {
			n += cstr.BoolInt(o.Dict().Delete(m))
		}
	}
	if n > 0 {
		if kind == store.Hash {
			ks.DB.Timeless(o)
		}
		ks.afterRemoval(c.Argv[1], o.Len(), n, class, c.Cmd.Name)
	}
	c.Int(int64(n))
}

func isMember(d *store.Dict, m []byte) int64 {
	if d == nil {
		return 0
	}
	_, there := d.Get(m)
	return int64(cstr.BoolInt(there))
}

func sismember(ks *Keyspace, c *client.Conn) {
	if d, ok := ks.set(c, c.Argv[1]); ok {
		c.Int(isMember(d, c.Argv[2]))
	}
}

func smismember(ks *Keyspace, c *client.Conn) {
	d, ok := ks.set(c, c.Argv[1])
	if !ok {
		return
	}
	c.Array(len(c.Argv) - 2)
	for _, m := range c.Argv[2:] {
		c.Int(isMember(d, m))
	}
}

func smembers(ks *Keyspace, c *client.Conn) {
	if o := ks.readOr(c, store.Set, func(c *client.Conn) { c.Set(0) }); o != nil {
		c.Set(o.Len())
		o.Dict().All(func(name string, _ []byte) { c.Text(name) })
	}
}

// smove mirrors t_set.c:smoveCommand.
func smove(ks *Keyspace, c *client.Conn) {
	from, to, m := c.Argv[1], c.Argv[2], c.Argv[3]
	src, dst := ks.DB.Lookup(from, ks.now()), ks.DB.Lookup(to, ks.now())
	switch {
	case src == nil:
		c.Int(0)
		return
	case src.Kind != store.Set || dst != nil && dst.Kind != store.Set:
		c.Err(wrongType)
		return
	case src == dst:
		c.Int(isMember(src.Dict(), m))
		return
	case !src.Dict().Delete(m):
		c.Int(0)
		return
	}
	ks.afterRemoval(from, src.Dict().Len(), 1, event.Set, "srem")
	if dst == nil {
		dst = ks.DB.NewSet(m, 1)
		ks.setKey(to, dst, 0)
	}
	if dst.Dict().Add(m) {
		ks.updated(to, 1, event.Set, "sadd")
	}
	c.Int(1)
}

// spop mirrors t_set.c:spopCommand.
func spop(ks *Keyspace, c *client.Conn) {
	count, counted, ok := popCount(c)
	if !ok {
		return
	}
	o, ok := ks.lookupWrite(c, c.Argv[1], store.Set)
	switch {
	case !ok:
		return
	case o == nil && !counted:
		c.Null()
		return
	case o == nil:
		c.Set(0)
		return
	}
	before := o.Dict().Len()
	take := int(min(count, int64(before)))
	names := make([]string, 0, take)
	if take == before {
		o.Dict().All(func(name string, _ []byte) { names = append(names, name) })
	} else {
		for _, i := range ks.draw(before, take) {
			name, _ := o.Dict().At(i)
			names = append(names, name)
		}
	}
	for _, name := range names {
		o.Dict().Delete([]byte(name))
	}
	if take > 0 {
		ks.repeatSpop(c.Argv[1], names, counted && take == before)
		ks.afterRemoval(c.Argv[1], o.Dict().Len(), take, event.Set, "spop")
	}
	if !counted {
		c.Text(names[0])
		return
	}
	c.TextSet(names)
}

// spopBatch is the most members in one propagated SREM.
const spopBatch = 1024

// repeatSpop propagates SPOP deterministically, as SREM or as the deletion of the key.
func (ks *Keyspace) repeatSpop(key []byte, names []string, all bool) {
	ks.propagation.Prevent()
	if all {
		ks.propagation.AlsoDelete(ks.Settings.LazyFreeLazyServerDel, key)
		return
	}
	for some := range slices.Chunk(names, spopBatch) {
		args := [][]byte{key}
		for _, n := range some {
			args = append(args, []byte(n))
		}
		ks.propagation.Also("SREM", args...)
	}
}
