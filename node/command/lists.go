package command

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
)

func init() {
	register(map[string]handler{
		"lpush":  func(e *Engine, c *Client) { push(e, c, true, true) },
		"rpush":  func(e *Engine, c *Client) { push(e, c, false, true) },
		"lpushx": func(e *Engine, c *Client) { push(e, c, true, false) },
		"rpushx": func(e *Engine, c *Client) { push(e, c, false, false) },
		"lpop":   func(e *Engine, c *Client) { pop(e, c, true) },
		"rpop":   func(e *Engine, c *Client) { pop(e, c, false) },
		"llen":   llen,
		"lmpop":  lmpop,
		"lrange": lrange,
	})
}

// signal wakes the clients that wait for what a key holds: a list, a sorted set or a stream.
func (e *Engine) signal(key []byte, o *store.Object) {
	if o.Kind == store.List || o.Kind == store.SortedSet || o.Kind == store.Stream {
		e.signalStream(key)
	}
}

func push(e *Engine, c *Client, head, create bool) {
	key := c.argv[1]
	o, ok := e.target(c, key, store.List)
	if !ok {
		return
	}
	if o == nil {
		if !create {
			c.int(0)
			return
		}
		o = e.DB.NewList()
		e.assign(key, o, 0)
	}
	o.Grow(c.argv[2:]...)
	for _, v := range c.argv[2:] {
		putItem(o, v, head)
	}
	e.touchedBy(key, len(c.argv)-2)
	e.event(listEvents, pushEvent(head), key)
	e.signal(key, o)
	c.int(int64(o.Len()))
}

func pushEvent(head bool) string {
	if head {
		return "lpush"
	}
	return "rpush"
}

// popName is the event of taking something from an end of a list, and in capitals the command.
func popName(head bool) string {
	if head {
		return "lpop"
	}
	return "rpop"
}

// takeItem removes the item at an end of a list.
func takeItem(o *store.Object, head bool) (item []byte) {
	if head {
		return o.PopHead()
	}
	return o.PopTail()
}

// putItem adds an item at an end of a list.
func putItem(o *store.Object, item []byte, head bool) {
	if head {
		o.PushHead(item)
	} else {
		o.PushTail(item)
	}
}

// take removes n items from an end and deletes a list that becomes empty. Mirrors t_list.c:listElementsRemoved.
func (e *Engine) take(key []byte, o *store.Object, head bool, n int) [][]byte {
	out := make([][]byte, n)
	for i := range out {
		out[i] = takeItem(o, head)
	}
	e.listShrunk(key, o, n, popName(head))
	return out
}

// takeMany is take for a command that names several keys: LPOP or RPOP repeats it.
func (e *Engine) takeMany(key []byte, o *store.Object, head bool, count int64) [][]byte {
	n := min(count, int64(o.Len()))
	e.repeat(strings.ToUpper(popName(head)), key, itob(n))
	return e.take(key, o, head, int(n))
}

// pop mirrors t_list.c:popGenericCommand.
func pop(e *Engine, c *Client, head bool) {
	if len(c.argv) > 3 {
		c.arity()
		return
	}
	count, counted := int64(1), len(c.argv) == 3
	if counted {
		var ok bool
		if count, ok = table.ParseInt(c.argv[2]); !ok || count < 0 {
			c.err("ERR value is out of range, must be positive")
			return
		}
	}
	o, ok := e.target(c, c.argv[1], store.List)
	switch {
	case !ok:
	case o == nil && counted:
		c.nullArray()
	case o == nil:
		c.null()
	case counted && count == 0:
		c.array(0)
	case !counted:
		c.bulk(e.take(c.argv[1], o, head, 1)[0])
	default:
		items := e.take(c.argv[1], o, head, int(min(count, int64(o.Len()))))
		c.array(len(items))
		for _, it := range items {
			c.bulk(it)
		}
	}
}

func llen(e *Engine, c *Client) {
	if o, ok := e.lookup(c, c.argv[1], store.List); ok {
		if o == nil {
			c.int(0)
		} else {
			c.int(int64(o.Len()))
		}
	}
}

func lrange(e *Engine, c *Client) {
	start, end, o, ok := e.rangeArgs(c, store.List)
	if !ok {
		return
	}
	if o == nil {
		c.array(0)
		return
	}
	from, to := rankSpan(start, end, o.Len())
	c.array(to - from)
	for _, it := range o.Walk(from, to-from, 1) {
		c.bulk(it)
	}
}

// timeoutArg reads seconds and returns a moment in ms, 0 for ever, or replies.
// Mirrors timeout.c:getTimeoutFromObjectOrReply.
func (e *Engine) timeoutArg(c *Client, arg []byte) (int64, bool) {
	f, ok := parseFloat(arg)
	if !ok && isHuge(arg) {
		f, ok = math.Inf(1), true // it fits C's long double
		if arg[0] == '-' {
			f = math.Inf(-1)
		}
	}
	if !ok {
		c.err("ERR timeout is not a float or out of range")
		return 0, false
	}
	f = math.Ceil(f * 1000)
	switch {
	case f > math.MaxInt64:
		c.err("ERR timeout is out of range")
	case f < 0:
		c.err("ERR timeout is negative")
	case f == 0:
		return 0, true
	case f >= float64(math.MaxInt64-e.now):
		c.err("ERR timeout is out of range")
	default:
		return e.now + int64(f), true
	}
	return 0, false
}

// lmpop mirrors t_list.c:lmpopGenericCommand.
func lmpop(e *Engine, c *Client) {
	n, ok := table.ParseInt(c.argv[1])
	if !ok || n < 1 {
		c.err("ERR numkeys should be greater than 0")
		return
	}
	if n > int64(len(c.argv)-3) {
		c.syntax()
		return
	}
	end := int(n) + 2
	head := table.IsOption(c.argv[end], "left")
	if !head && !table.IsOption(c.argv[end], "right") {
		c.syntax()
		return
	}
	count := int64(-1)
	for i := end + 1; i < len(c.argv); i += 2 {
		if count != -1 || !table.IsOption(c.argv[i], "count") || i+1 >= len(c.argv) {
			c.syntax()
			return
		}
		if count, ok = table.ParseInt(c.argv[i+1]); !ok || count < 1 {
			c.err("ERR count should be greater than 0")
			return
		}
	}
	for _, k := range c.argv[2:end] {
		o, ok := e.target(c, k, store.List)
		if !ok {
			return
		}
		if o == nil {
			continue
		}
		items := e.takeMany(k, o, head, max(count, 1))
		c.array(2)
		c.bulk(k)
		c.array(len(items))
		for _, it := range items {
			c.bulk(it)
		}
		return
	}
	c.nullArray()
}
