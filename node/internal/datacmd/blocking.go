package datacmd

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// blockingForm describes a blocking command that pops from the first non-empty key.
type blockingForm struct {
	kind store.Kind
	keys [][]byte
	// until is the deadline in Unix milliseconds; 0 means none.
	until int64
	// take pops from a key that holds an object of kind, and replies.
	take func(ks *Keyspace, c *client.Conn, key []byte, o *store.Object)
	// none replies if all keys are empty and the client may not block. A timeout always gets a null array instead
	// (blocked.c:replyToBlockedClientOnTimeout).
	none func(c *client.Conn)
}

// takeOrWait pops from the first key that exists, or blocks until one is ready and then reruns the command. Mirrors
// t_list.c:blockingPopGenericCommand.
func (ks *Keyspace) takeOrWait(c *client.Conn, f blockingForm) {
	var keys []string
	for _, k := range f.keys {
		switch o, ok := ks.lookupWrite(c, k, f.kind); {
		case !ok:
			return
		case o != nil:
			f.take(ks, c, k, o)
			return
		}
		keys = append(keys, string(k))
	}
	if c.Has(client.DenyBlocking) {
		f.none(c)
		return
	}
	ks.server.Block(c, &client.Wait{Keys: keys, Kind: f.kind, Deadline: clock.Real(f.until), OnTimeout: (*client.Conn).NullArray})
}

func blockingPop(ks *Keyspace, c *client.Conn, head bool) {
	last := len(c.Argv) - 1
	if until, ok := ks.timeoutArg(c, c.Argv[last]); ok {
		ks.takeOrWait(c, blockingForm{
			kind: store.List, keys: c.Argv[1:last], until: until, none: (*client.Conn).NullArray,
			take: func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
				c.Array(2)
				c.Bulk(k)
				ks.propagation.Replace(strings.ToUpper(popName(head)), k)
				c.Bulk(ks.take(k, o, head, 1)[0])
			},
		})
	}
}

// bzpop mirrors t_zset.c:blockingGenericZpopCommand.
func bzpop(ks *Keyspace, c *client.Conn, highest bool) {
	last := len(c.Argv) - 1
	if until, ok := ks.timeoutArg(c, c.Argv[last]); ok {
		ks.takeOrWait(c, blockingForm{
			kind: store.SortedSet, keys: c.Argv[1:last], until: until, none: (*client.Conn).NullArray,
			take: func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
				ks.propagation.Replace(strings.ToUpper(zpopName(highest)), k)
				m := ks.zpopFrom(k, o.ZSet, highest, 1)[0]
				c.Array(3)
				c.Bulk(k)
				c.Text(m.Member)
				c.Double(m.Score)
			},
		})
	}
}

// manyArgs parses the arguments of BLMPOP or BZMPOP: first those of LMPOP or ZMPOP, then the leading timeout.
func (ks *Keyspace) manyArgs(c *client.Conn, first, second string) (f blockingForm, where string, count int64, ok bool) {
	all := c.Argv
	c.Argv = c.Argv[1:]
	f.keys, where, count, ok = mpopArgs(c, first, second)
	c.Argv = all
	if !ok {
		return f, "", 0, false
	}
	f.until, ok = ks.timeoutArg(c, c.Argv[1])
	f.none = (*client.Conn).NullArray
	return f, where, count, ok
}

// blmpop mirrors t_list.c:blmpopCommand.
func blmpop(ks *Keyspace, c *client.Conn) {
	f, where, count, ok := ks.manyArgs(c, "left", "right")
	if !ok {
		return
	}
	f.kind = store.List
	f.take = func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
		items := ks.takeMany(k, o, where == "left", count)
		c.Array(2)
		c.Bulk(k)
		c.Array(len(items))
		for _, it := range items {
			c.Bulk(it)
		}
	}
	ks.takeOrWait(c, f)
}

// bzmpop mirrors t_zset.c:bzmpopCommand.
func bzmpop(ks *Keyspace, c *client.Conn) {
	f, where, count, ok := ks.manyArgs(c, "min", "max")
	if !ok {
		return
	}
	f.kind = store.SortedSet
	f.take = func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
		zmpopReply(c, k, ks.zpopMany(k, o.ZSet, where == "max", count))
	}
	ks.takeOrWait(c, f)
}

// lmove mirrors t_list.c:lmoveCommand and blmoveCommand.
func lmove(ks *Keyspace, c *client.Conn) {
	var ends [2]bool // whether each end is the left one
	for i, arg := range c.Argv[3:5] {
		switch table.Option(arg) {
		case "left":
			ends[i] = true
		case "right":
		default:
			c.SyntaxError()
			return
		}
	}
	if c.Cmd.Has(table.Blocking) {
		ks.moveOrWait(c, ends[0], ends[1], 5)
		return
	}
	ks.moveNow(c, ends[0], ends[1])
}

// moveNow mirrors t_list.c:lmoveGenericCommand.
func (ks *Keyspace) moveNow(c *client.Conn, fromHead, toHead bool) {
	o, ok := ks.lookupWrite(c, c.Argv[1], store.List)
	switch {
	case !ok:
	case o == nil:
		c.Null()
	default:
		ks.move(c, c.Argv[1], c.Argv[2], o, fromHead, toHead)
	}
}

// moveOrWait mirrors t_list.c:blmoveGenericCommand; at is the index of the timeout.
func (ks *Keyspace) moveOrWait(c *client.Conn, fromHead, toHead bool, at int) {
	until, ok := ks.timeoutArg(c, c.Argv[at])
	if !ok {
		return
	}
	to := c.Argv[2]
	ks.takeOrWait(c, blockingForm{
		kind: store.List, keys: c.Argv[1:2], until: until, none: (*client.Conn).Null,
		take: func(ks *Keyspace, c *client.Conn, from []byte, o *store.Object) {
			ks.move(c, from, to, o, fromHead, toHead)
		},
	})
}

// move moves an item from an existing list and replies with it. If source and destination are the same, the list is never deleted. Mirrors
// t_list.c:lmoveGenericCommand.
func (ks *Keyspace) move(c *client.Conn, from, to []byte, o *store.Object, fromHead, toHead bool) {
	dst, ok := ks.lookupWrite(c, to, store.List)
	if !ok {
		return
	}
	item := takeItem(o, fromHead)
	if dst == nil {
		dst = ks.DB.NewList()
		ks.setKey(to, dst, 0)
	}
	dst.Grow(item)
	putItem(dst, item, toHead)
	ks.server.KeyModified(to)
	ks.Notify(event.List, pushEvent(toHead), to)
	ks.signalReady(to, dst)
	c.Bulk(item)
	ks.listShrunk(from, o, 1, popName(fromHead))
	switch c.Cmd.Name {
	case "blmove":
		ks.propagation.Replace("LMOVE", c.Argv[1:5]...)
	case "brpoplpush":
		ks.propagation.Replace("RPOPLPUSH", from, to)
	}
}
