package datacmd

import (
	"math"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
)

// expire mirrors expire.c:expireGenericCommand. The expiry time is base + argument*unit, in ms.
func expire(ks *Keyspace, c *client.Conn, base, unit int64) {
	var nx, xx, gt, lt bool
	for _, a := range c.Argv[3:] {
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
			c.Err("ERR Unsupported option " + cstr.String(a))
			return
		}
	}
	if nx && (xx || gt || lt) {
		c.Err("ERR NX and XX, GT or LT options at the same time are not compatible")
		return
	}
	if gt && lt {
		c.Err("ERR GT and LT options at the same time are not compatible")
		return
	}
	when, ok := c.IntArg(c.Argv[2])
	if !ok {
		return
	}
	if unit == 1000 && (when > math.MaxInt64/1000 || when < math.MinInt64/1000) ||
		when*unit > math.MaxInt64-base {
		c.Err("ERR invalid expire time in '" + c.Cmd.Name + "' command")
		return
	}
	when = when*unit + base
	key := c.Argv[1]
	o := ks.DB.Lookup(key, ks.now())
	if o == nil {
		c.Int(0)
		return
	}
	now := o.Expire()
	if nx && now != 0 || xx && now == 0 || gt && (when <= now || now == 0) || lt && now != 0 && when >= now {
		c.Int(0)
		return
	}
	if ks.alreadyExpired(when) {
		ks.deleteAs(propagate.Del(ks.Settings.LazyFreeLazyExpire), key)
	} else {
		ks.DB.SetExpire(o, max(when, 0))
		ks.propagation.Replace("PEXPIREAT", append([][]byte{key, cstr.FormatInt(when)}, c.Argv[3:]...)...)
		ks.updated(key, 1, event.Generic, "expire")
	}
	c.Int(1)
}

// alreadyExpired reports whether setting this expiry time deletes the key at once. Mirrors expire.c:checkAlreadyExpired.
func (ks *Keyspace) alreadyExpired(when int64) bool { return when <= ks.now() && !ks.DB.KeepExpired }

// ttl mirrors expire.c:ttlGenericCommand.
func ttl(ks *Keyspace, c *client.Conn, seconds, relative bool) {
	o := ks.DB.Lookup(c.Argv[1], ks.now())
	switch {
	case o == nil:
		c.Int(-2)
	case o.Expire() == 0:
		c.Int(-1)
	default:
		t := o.Expire()
		if relative {
			t = max(t-ks.now(), 0)
		}
		if seconds {
			t = int64((uint64(t) + 500) / 1000) // t is not negative; the sum may be 2^63
		}
		c.Int(t)
	}
}

func persist(ks *Keyspace, c *client.Conn) {
	o := ks.DB.Lookup(c.Argv[1], ks.now())
	if o == nil || o.Expire() == 0 {
		c.Int(0)
		return
	}
	ks.DB.SetExpire(o, 0)
	ks.updated(c.Argv[1], 1, event.Generic, "persist")
	c.Int(1)
}
