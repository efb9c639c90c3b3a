package command

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
)

func init() {
	register(map[string]handler{
		"expire":      func(e *Engine, c *Client) { expire(e, c, e.now, 1000) },
		"pexpire":     func(e *Engine, c *Client) { expire(e, c, e.now, 1) },
		"expireat":    func(e *Engine, c *Client) { expire(e, c, 0, 1000) },
		"pexpireat":   func(e *Engine, c *Client) { expire(e, c, 0, 1) },
		"ttl":         quietly(func(e *Engine, c *Client) { ttl(e, c, true, true) }),
		"pttl":        quietly(func(e *Engine, c *Client) { ttl(e, c, false, true) }),
		"expiretime":  quietly(func(e *Engine, c *Client) { ttl(e, c, true, false) }),
		"pexpiretime": quietly(func(e *Engine, c *Client) { ttl(e, c, false, false) }),
		"persist":     persist,
	})
}

// expire mirrors expire.c:expireGenericCommand. base is added to the argument,
// which counts units of so many ms.
func expire(e *Engine, c *Client, base, unit int64) {
	var nx, xx, gt, lt bool
	for _, a := range c.argv[3:] {
		switch table.Option(a) {
		case "nx":
			nx = true
		case "xx":
			xx = true
		case "gt":
			gt = true
		case "lt":
			lt = true
		default:
			c.err("ERR Unsupported option " + cString(a))
			return
		}
	}
	if nx && (xx || gt || lt) {
		c.err("ERR NX and XX, GT or LT options at the same time are not compatible")
		return
	}
	if gt && lt {
		c.err("ERR GT and LT options at the same time are not compatible")
		return
	}
	when, ok := c.intArg(c.argv[2])
	if !ok {
		return
	}
	if unit == 1000 && (when > math.MaxInt64/1000 || when < math.MinInt64/1000) ||
		when*unit > math.MaxInt64-base {
		c.err("ERR invalid expire time in '" + c.cmd.Name + "' command")
		return
	}
	when = when*unit + base
	key := c.argv[1]
	o := e.DB.Lookup(key, e.now)
	if o == nil {
		c.int(0)
		return
	}
	now := o.Expire()
	if nx && now != 0 || xx && now == 0 || gt && (when <= now || now == 0) || lt && now != 0 && when >= now {
		c.int(0)
		return
	}
	if e.overdue(when) {
		e.DB.Delete(key)
		e.repeat(e.deletion("lazyfree-lazy-expire"), key)
		e.deleted(key)
	} else {
		e.DB.SetExpire(o, max(when, 0))
		e.repeat("PEXPIREAT", append([][]byte{key, itob(when)}, c.argv[3:]...)...)
		e.touched(key)
		e.event(genericEvents, "expire", key)
	}
	c.int(1)
}

// overdue reports whether a key that is to expire at a time goes at once. Mirrors expire.c:checkAlreadyExpired.
func (e *Engine) overdue(when int64) bool { return when <= e.now && !e.DB.KeepExpired }

// ttl mirrors expire.c:ttlGenericCommand.
func ttl(e *Engine, c *Client, seconds, relative bool) {
	o := e.DB.Lookup(c.argv[1], e.now)
	switch {
	case o == nil:
		c.int(-2)
	case o.Expire() == 0:
		c.int(-1)
	default:
		t := o.Expire()
		if relative {
			t = max(t-e.now, 0)
		}
		if seconds {
			t = int64((uint64(t) + 500) / 1000) // t is not negative; the sum may be 2^63
		}
		c.int(t)
	}
}

func persist(e *Engine, c *Client) {
	o := e.DB.Lookup(c.argv[1], e.now)
	if o == nil || o.Expire() == 0 {
		c.int(0)
		return
	}
	e.DB.SetExpire(o, 0)
	e.touched(c.argv[1])
	e.event(genericEvents, "persist", c.argv[1])
	c.int(1)
}

// expireBudget is how long one tick may spend on deleting keys, in microseconds: a quarter of its period, as in Redis.
const expireBudget = 25_000

// expireDue deletes keys and fields whose time is over, but none that are still on their way here: their owner says when they go.
// Mirrors expire.c:activeExpireCycle.
func (e *Engine) expireDue() {
	const batch = 1000
	for began := e.gauges.Micros(); ; {
		var keys int
		if e.moves.Importing() {
			keys = e.DB.ExpireDueExcept(&e.moves.Tasks()[0].Slots, e.now, batch)
		} else {
			keys = e.DB.ExpireDue(e.now, batch)
		}
		fields := e.expireDueFields(batch)
		e.stats.expiredActive += int64(keys)
		e.stats.expiredFieldsActive += int64(fields)
		done := max(keys, fields, e.expireLocalWrites(batch)) < batch
		if took := e.gauges.Micros() - began; done || took >= expireBudget {
			e.stats.expireMicros += took
			e.stats.expireCutShort += int64(b2i(!done))
			return
		}
	}
}
