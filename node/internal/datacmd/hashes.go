package datacmd

import (
	"math"
	"math/big"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// hashTarget returns the hash at key, creating it if needed. Mirrors t_hash.c:hashTypeLookupWriteOrCreate.
func (ks *Keyspace) hashTarget(c *client.Conn, key []byte) (hash, bool) {
	o, ok := ks.lookupWrite(c, key, store.Hash)
	if !ok {
		return hash{}, false
	}
	h := hash{ks: ks, key: key, o: o}
	h.create()
	return h, true
}

// create creates the hash if the key does not exist.
func (h *hash) create() {
	if h.o == nil {
		h.o = h.ks.DB.NewHash()
		h.ks.setKey(h.key, h.o, 0)
	}
}

// hashRead looks up a hash for reading. Its o is nil if the key does not exist.
func (ks *Keyspace) hashRead(c *client.Conn) (hash, bool) {
	o, ok := ks.lookup(c, c.Argv[1], store.Hash)
	return hash{ks: ks, key: c.Argv[1], o: o}, ok
}

func hset(ks *Keyspace, c *client.Conn) {
	if len(c.Argv)%2 == 1 {
		c.ArityError()
		return
	}
	h, ok := ks.hashTarget(c, c.Argv[1])
	if !ok {
		return
	}
	d := h.o.Dict()
	d.ExpectFields(c.Argv[2:])
	n := 0
	for i := 2; i < len(c.Argv); i += 2 {
		n += cstr.BoolInt(d.SetField(c.Argv[i], c.Argv[i+1], false))
	}
	ks.updated(c.Argv[1], len(c.Argv)/2-1, event.Hash, "hset")
	if c.Cmd.Name == "hmset" {
		c.OK()
	} else {
		c.Int(int64(n))
	}
}

func hsetNX(ks *Keyspace, c *client.Conn) {
	h, ok := ks.hashTarget(c, c.Argv[1])
	if !ok {
		return
	}
	if _, there := h.get(c.Argv[2], 0); there == present {
		c.Int(0)
		return
	}
	h.create()
	h.o.Dict().ExpectFields(c.Argv[2:])
	h.o.Dict().SetField(c.Argv[2], c.Argv[3], false)
	ks.updated(c.Argv[1], 1, event.Hash, "hset")
	c.Int(1)
}

func hget(ks *Keyspace, c *client.Conn) {
	if h, ok := ks.hashRead(c); ok {
		h.reply(c, c.Argv[2], 0)
	}
}

// hmget mirrors t_hash.c:hmgetCommand. Events are sent at the end, and not at all if only the hash's last field expired.
func hmget(ks *Keyspace, c *client.Conn) {
	h, ok := ks.hashRead(c)
	if !ok {
		return
	}
	c.Array(len(c.Argv) - 2)
	gone, deleted := 0, false
	for _, f := range c.Argv[2:] {
		switch h.reply(c, f, noEvents) {
		case expired:
			gone++
		case emptied:
			deleted = true
		}
	}
	if gone > 0 {
		ks.Notify(event.Hash, "hexpired", h.key)
		if deleted {
			ks.Notify(event.Generic, "del", h.key)
		}
	}
}

func hexists(ks *Keyspace, c *client.Conn) {
	if h, ok := ks.hashRead(c); ok {
		_, there := h.get(c.Argv[2], 0)
		c.Int(int64(cstr.BoolInt(there == present)))
	}
}

func hstrlen(ks *Keyspace, c *client.Conn) {
	if h, ok := ks.hashRead(c); ok {
		v, _ := h.get(c.Argv[2], 0)
		c.Int(int64(len(v)))
	}
}

// hgetall mirrors t_hash.c:genericHgetallCommand.
func hgetall(ks *Keyspace, c *client.Conn, names, values bool) {
	h, ok := ks.hashRead(c)
	if !ok {
		return
	}
	head := c.Array
	if names && values {
		head = c.Map
	}
	if h.o == nil {
		head(0)
		return
	}
	head(h.len())
	h.each(func(name string, value []byte) {
		if names {
			c.Text(name)
		}
		if values {
			c.Bulk(value)
		}
	})
}

// hincrBy mirrors t_hash.c:hincrbyCommand.
func hincrBy(ks *Keyspace, c *client.Conn) {
	by, ok := c.IntArg(c.Argv[3])
	if !ok {
		return
	}
	h, ok := ks.hashTarget(c, c.Argv[1])
	if !ok {
		return
	}
	n := int64(0)
	if v, there := h.get(c.Argv[2], 0); there == present {
		if n, ok = resp.ParseInt(v); !ok {
			c.Err("ERR hash value is not an integer")
			return
		}
	}
	if by < 0 && n < math.MinInt64-by || by > 0 && n > math.MaxInt64-by {
		c.Err("ERR increment or decrement would overflow")
		return
	}
	h.setSum(c.Argv[2], cstr.FormatInt(n+by), "hincrby")
	c.Int(n + by)
}

// setSum stores the result of an increment, keeping the field's TTL.
func (h *hash) setSum(field, value []byte, eventName string) {
	h.create()
	h.o.Dict().SetField(field, value, true)
	h.ks.Modified(h.key)
	h.ks.Notify(event.Hash, eventName, h.key)
}

// hincrByFloat mirrors t_hash.c:hincrbyfloatCommand.
func hincrByFloat(ks *Keyspace, c *client.Conn) {
	by, ok := cstr.ParseLongDouble(c.Argv[3])
	if !ok {
		c.Err("ERR value is not a valid float")
		return
	}
	if by.IsInf() {
		c.Err("ERR value is NaN or Infinity")
		return
	}
	h, ok := ks.hashTarget(c, c.Argv[1])
	if !ok {
		return
	}
	val := new(big.Float).SetPrec(64)
	if v, there := h.get(c.Argv[2], 0); there == present {
		if val, ok = cstr.ParseLongDouble(v); !ok {
			c.Err("ERR hash value is not a float")
			return
		}
	}
	if val.IsInf() {
		c.Err("ERR increment would produce NaN or Infinity")
		return
	}
	out := formatSum(val, by)
	h.setSum(c.Argv[2], []byte(out), "hincrbyfloat")
	// The result is propagated, because another server might round the sum differently.
	ks.propagation.Replace("HSETEX", h.key, []byte("KEEPTTL"), []byte("FIELDS"), []byte("1"), c.Argv[2], []byte(out))
	c.Text(out)
}
