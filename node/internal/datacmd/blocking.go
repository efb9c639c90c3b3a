package datacmd

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// blockingForm describes a command that pops from the first non-empty key.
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

// takeOrWait pops from the first key that exists, or, for a blocking command, waits until one is ready and then reruns it. Mirrors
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
	if c.Has(client.DenyBlocking) || !c.Cmd.Has(table.Blocking) {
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
				m := ks.zpopFrom(k, o.ZSet(), highest, 1)[0]
				c.Array(3)
				c.Bulk(k)
				c.Text(m.Member)
				c.Double(m.Score)
			},
		})
	}
}

// mpopArgs parses the arguments of LMPOP or ZMPOP: numkeys, the keys, the end to take from (first or second) and COUNT. For their blocking
// forms it then parses the leading timeout.
func (ks *Keyspace) mpopArgs(c *client.Conn, first, second string) (f blockingForm, isFirst bool, count int64, ok bool) {
	blocks := c.Cmd.Has(table.Blocking)
	argv := c.Argv[cstr.BoolInt(blocks):]
	n, ok := c.RangeArg(argv[1], 1, "numkeys should be greater than 0")
	if !ok {
		return f, false, 0, false
	}
	if n >= int64(len(argv)-2) {
		c.SyntaxError()
		return f, false, 0, false
	}
	at := int(n) + 2
	f.keys, f.none = argv[2:at], (*client.Conn).NullArray
	isFirst, ok = c.EitherArg(argv[at], first, second)
	for i := at + 1; ok && i < len(argv); i += 2 {
		if count != 0 || !table.IsOption(argv[i], "count") || i+1 == len(argv) {
			c.SyntaxError()
			return f, false, 0, false
		}
		count, ok = c.RangeArg(argv[i+1], 1, "count should be greater than 0")
	}
	if ok && blocks {
		f.until, ok = ks.timeoutArg(c, c.Argv[1])
	}
	return f, isFirst, max(count, 1), ok
}

// lmpop mirrors t_list.c:lmpopGenericCommand, for LMPOP and BLMPOP.
func lmpop(ks *Keyspace, c *client.Conn) {
	f, head, count, ok := ks.mpopArgs(c, "left", "right")
	if !ok {
		return
	}
	f.kind = store.List
	f.take = func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
		items := ks.takeMany(k, o, head, count)
		c.Array(2)
		c.Bulk(k)
		c.Bulks(items)
	}
	ks.takeOrWait(c, f)
}

// zmpop mirrors t_zset.c:zmpopGenericCommand, for ZMPOP and BZMPOP. They are propagated as ZPOPMIN or ZPOPMAX.
func zmpop(ks *Keyspace, c *client.Conn) {
	f, highest, count, ok := ks.mpopArgs(c, "max", "min")
	if !ok {
		return
	}
	f.kind = store.SortedSet
	f.take = func(ks *Keyspace, c *client.Conn, k []byte, o *store.Object) {
		ks.propagation.Replace(strings.ToUpper(zpopName(highest)), k, cstr.FormatInt(min(count, int64(o.Len()))))
		ms := ks.zpopFrom(k, o.ZSet(), highest, count)
		c.Array(2)
		c.Bulk(k)
		c.Array(len(ms))
		for _, m := range ms {
			c.Array(2)
			c.Text(m.Member)
			c.Double(m.Score)
		}
	}
	ks.takeOrWait(c, f)
}

// lmove mirrors t_list.c:lmoveCommand and blmoveCommand.
func lmove(ks *Keyspace, c *client.Conn) {
	if fromHead, ok := c.EitherArg(c.Argv[3], "left", "right"); ok {
		if toHead, ok := c.EitherArg(c.Argv[4], "left", "right"); ok {
			ks.moveOrWait(c, fromHead, toHead)
		}
	}
}

// moveOrWait mirrors t_list.c:blmoveGenericCommand. A blocking command ends with its timeout.
func (ks *Keyspace) moveOrWait(c *client.Conn, fromHead, toHead bool) {
	until, ok := int64(0), true
	if c.Cmd.Has(table.Blocking) {
		until, ok = ks.timeoutArg(c, c.Argv[len(c.Argv)-1])
	}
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
