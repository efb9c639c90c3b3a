package datacmd

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// signalReady wakes the clients blocked on a key that holds a list, a sorted set or a stream.
func (ks *Keyspace) signalReady(key []byte, o *store.Object) {
	if o.Kind == store.List || o.Kind == store.SortedSet || o.Kind == store.Stream {
		ks.server.KeyReady(key)
	}
}

func push(ks *Keyspace, c *client.Conn, head, create bool) {
	key := c.Argv[1]
	o, ok := ks.lookupWrite(c, key, store.List)
	if !ok {
		return
	}
	if o == nil {
		if !create {
			c.Int(0)
			return
		}
		o = ks.DB.NewList()
		ks.setKey(key, o, 0)
	}
	o.Grow(c.Argv[2:]...)
	for _, v := range c.Argv[2:] {
		putItem(o, v, head)
	}
	ks.updated(key, len(c.Argv)-2, event.List, pushEvent(head))
	ks.signalReady(key, o)
	c.Int(int64(o.Len()))
}

func pushEvent(head bool) string {
	if head {
		return "lpush"
	}
	return "rpush"
}

// popName returns the event name of a pop, which is also the command name in lower case.
func popName(head bool) string {
	if head {
		return "lpop"
	}
	return "rpop"
}

func takeItem(o *store.Object, head bool) (item []byte) {
	if head {
		return o.PopHead()
	}
	return o.PopTail()
}

func putItem(o *store.Object, item []byte, head bool) {
	if head {
		o.PushHead(item)
	} else {
		o.PushTail(item)
	}
}

// take removes n items from an end and deletes a list that becomes empty. Mirrors t_list.c:listElementsRemoved.
func (ks *Keyspace) take(key []byte, o *store.Object, head bool, n int) [][]byte {
	out := make([][]byte, n)
	for i := range out {
		out[i] = takeItem(o, head)
	}
	ks.listShrunk(key, o, n, popName(head))
	return out
}

// takeMany is take for a multi-key pop, which is propagated as LPOP or RPOP.
func (ks *Keyspace) takeMany(key []byte, o *store.Object, head bool, count int64) [][]byte {
	n := min(count, int64(o.Len()))
	ks.propagation.Replace(strings.ToUpper(popName(head)), key, cstr.FormatInt(n))
	return ks.take(key, o, head, int(n))
}

// pop mirrors t_list.c:popGenericCommand.
func pop(ks *Keyspace, c *client.Conn, head bool) {
	if len(c.Argv) > 3 {
		c.ArityError()
		return
	}
	count, counted, ok := popCount(c)
	if !ok {
		return
	}
	o, ok := ks.lookupWrite(c, c.Argv[1], store.List)
	switch {
	case !ok:
	case o == nil && counted:
		c.NullArray()
	case o == nil:
		c.Null()
	case counted && count == 0:
		c.Array(0)
	case !counted:
		c.Bulk(ks.take(c.Argv[1], o, head, 1)[0])
	default:
		c.Bulks(ks.take(c.Argv[1], o, head, int(min(count, int64(o.Len())))))
	}
}

// popCount parses the optional count after the key, which is 1 by default.
func popCount(c *client.Conn) (count int64, counted, ok bool) {
	switch len(c.Argv) {
	case 2:
		return 1, false, true
	case 3:
		count, ok = c.RangeArg(c.Argv[2], 0, notPositive)
	default:
		c.SyntaxError()
	}
	return count, true, ok
}

const notPositive = "value is out of range, must be positive"

func lrange(ks *Keyspace, c *client.Conn) {
	start, end, o, ok := ks.rangeArgs(c, store.List)
	if !ok {
		return
	}
	if o == nil {
		c.Array(0)
		return
	}
	from, to := rankSpan(start, end, o.Len())
	c.Array(to - from)
	for _, it := range o.Walk(from, to-from, 1) {
		c.Bulk(it)
	}
}

// timeoutArg converts a timeout in seconds to a deadline in ms (0 for none), or replies with an error. Mirrors
// timeout.c:getTimeoutFromObjectOrReply.
func (ks *Keyspace) timeoutArg(c *client.Conn, arg []byte) (int64, bool) {
	f, ok := cstr.ParseFloat(arg)
	if !ok && cstr.IsHuge(arg) {
		f, ok = math.Inf(1), true // it fits C's long double
		if arg[0] == '-' {
			f = math.Inf(-1)
		}
	}
	if !ok {
		c.Err("ERR timeout is not a float or out of range")
		return 0, false
	}
	f = math.Ceil(f * 1000)
	switch {
	case f > math.MaxInt64:
		c.Err("ERR timeout is out of range")
	case f < 0:
		c.Err("ERR timeout is negative")
	case f == 0:
		return 0, true
	case f >= float64(math.MaxInt64-ks.now()):
		c.Err("ERR timeout is out of range")
	default:
		return ks.now() + int64(f), true
	}
	return 0, false
}
