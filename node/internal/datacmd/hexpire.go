package datacmd

import (
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// latestField is the maximum expiry time of a field, in ms (HFE_MAX_ABS_TIME_MSEC).
const latestField = 0x0000ffffffffffff >> 2

// fieldTime parses a field's expiry time as base + arg*unit ms, or replies with an error. Mirrors t_hash.c:parseExpireTime.
func fieldTime(c *client.Conn, arg []byte, base, unit int64) (int64, bool) {
	n, ok := c.IntArg(arg)
	switch {
	case !ok:
		return 0, false
	case n < 0:
		c.Err("ERR invalid expire time, must be >= 0")
		return 0, false
	case n > latestField/unit || n*unit > latestField-base:
		c.Err("ERR invalid expire time in '" + c.Cmd.Name + "' command")
		return 0, false
	}
	return n*unit + base, true
}

// condition restricts when a field's TTL is changed.
type condition uint8

const (
	ifNone    condition = 1 << iota // NX
	ifSome                          // XX
	ifLater                         // GT
	ifSooner                        // LT
	unlimited = -1                  // as an expiry time, it removes the TTL
)

var conditions = map[string]condition{"nx": ifNone, "xx": ifSome, "gt": ifLater, "lt": ifSooner}

// timing sets the expiry time of hash fields, and collects what active expiration needs to know. Mirrors t_hash.c:HashTypeSetEx.
type timing struct {
	hash
	when  int64
	only  condition
	first int64 // the earliest old or new expiry among the changed fields
}

// These are the per-field replies. An expiry time in the past deletes the field.
const (
	fieldAbsent  = -2
	fieldKept    = 0 // a condition is not met
	fieldChanged = 1
	fieldDeleted = 2
)

func (h *hash) timing(when int64, only condition) *timing {
	h.o.Dict().KeepTimes()
	return &timing{hash: *h, when: when, only: only, first: store.Never}
}

// set mirrors t_hash.c:hashTypeSetEx.
func (t *timing) set(field []byte) int64 {
	d := t.o.Dict()
	old, ok := d.Time(field)
	switch {
	case !ok:
		return fieldAbsent
	case t.when == unlimited && old == 0:
		return fieldKept
	case t.when == unlimited:
		d.SetTime(field, 0)
		return fieldChanged
	case old == 0 && t.only&(ifSome|ifLater) != 0,
		old != 0 && (t.only == ifNone || t.only == ifLater && old >= t.when || t.only == ifSooner && old <= t.when):
		return fieldKept
	case old != 0 && old == t.when && t.o.EncodingName(t.ks.DB.Limits) == "hashtable":
		return fieldChanged
	}
	if old != 0 {
		t.first = min(t.first, old)
	}
	if t.ks.alreadyExpired(t.when) {
		d.Delete(field)
		t.ks.propagateFieldExpiry(t.key, field)
		return fieldDeleted
	}
	t.first = min(t.first, t.when)
	d.SetTime(field, t.when)
	return fieldChanged
}

// done schedules the hash for active expiration.
func (t *timing) done() { t.ks.DB.FieldsTimed(t.o, t.first) }

// dropEmpty deletes the hash if it has no fields any more.
func (h *hash) dropEmpty() {
	if h.o.Dict().Len() == 0 {
		h.ks.DB.Delete(h.key)
		h.ks.Notify(event.Generic, "del", h.key)
	}
}

// hexpireArgs are the arguments after the expiry time.
type hexpireArgs struct {
	fields int // the index of FIELDS
	count  int
	only   condition
}

// parseHexpireArgs mirrors t_hash.c:parseHashCommandArgs.
func parseHexpireArgs(c *client.Conn) (a hexpireArgs, ok bool) {
	several := false
	for i := 3; i < len(c.Argv); i++ {
		word := table.Option(c.Argv[i])
		if word != "fields" {
			only := conditions[word]
			if only == 0 {
				c.Err("ERR unknown argument: " + cstr.String(c.Argv[i]))
				return a, false
			}
			several = several || a.only&^only != 0
			a.only |= only
			continue
		}
		if a.fields != 0 {
			c.Err("ERR FIELDS keyword specified multiple times")
			return a, false
		}
		if i >= len(c.Argv)-2 {
			c.Err("ERR FIELDS requires at least numfields and one field argument")
			return a, false
		}
		a.fields = i
		if a.count, ok = fieldCount(c, c.Argv[i+1], "Parameter `numFields` should be greater than 0"); !ok {
			return a, false
		}
		if a.count > len(c.Argv)-i-2 {
			c.Err("ERR wrong number of arguments")
			return a, false
		}
		i += 1 + a.count
	}
	switch {
	case a.fields == 0:
		c.Err("ERR missing FIELDS argument")
	case several:
		c.Err("ERR Multiple condition flags specified")
	default:
		return a, true
	}
	return a, false
}

// fieldCount parses numfields, or replies with the error text wrong.
func fieldCount(c *client.Conn, arg []byte, wrong string) (int, bool) {
	n, ok := c.BoundedArg(arg, 1, math.MaxInt32, wrong)
	return int(n), ok
}

// hexpire mirrors t_hash.c:hexpireGenericCommand.
func hexpire(ks *Keyspace, c *client.Conn, base, unit int64) {
	key := c.Argv[1]
	o, ok := ks.lookupWrite(c, key, store.Hash)
	if !ok {
		return
	}
	when, ok := fieldTime(c, c.Argv[2], base, unit)
	if !ok {
		return
	}
	a, ok := parseHexpireArgs(c)
	if !ok {
		return
	}
	if o == nil {
		replyRepeated(c, a.count, fieldAbsent)
		return
	}
	c.Array(a.count)
	first := a.fields + 2
	h := hash{ks: ks, key: key, o: o}
	t := h.timing(when, a.only)
	var changed [][]byte
	deleted := 0
	for _, f := range c.Argv[first : first+a.count] {
		r := t.set(f)
		c.Int(r)
		switch r {
		case fieldChanged:
			changed = append(changed, f)
		case fieldDeleted:
			deleted++
		}
	}
	t.done()
	if n := deleted + len(changed); n > 0 {
		ks.modifiedBy(key, n)
		if deleted > 0 {
			ks.Notify(event.Hash, "hdel", key)
		} else {
			ks.Notify(event.Hash, "hexpire", key)
		}
	}
	h.dropEmpty()
	if len(changed) == 0 {
		ks.propagation.Prevent()
		return
	}
	ks.propagation.Replace("HPEXPIREAT", slices.Concat([][]byte{key, cstr.FormatInt(when)}, c.Argv[3:a.fields+1], [][]byte{cstr.FormatInt(int64(len(changed)))}, changed, c.Argv[first+a.count:])...)
}

// listedFields parses the trailing "FIELDS numfields field ...". Mirrors the beginning of t_hash.c:httlGenericCommand.
func listedFields(c *client.Conn) ([][]byte, bool) {
	if !table.IsOption(c.Argv[2], "fields") {
		c.Err("ERR Mandatory argument FIELDS is missing or not at the right position")
		return nil, false
	}
	n, ok := c.RangeArg(c.Argv[3], 1, "Number of fields must be a positive integer")
	if ok && n != int64(len(c.Argv)-4) {
		c.Err("ERR The `numfields` parameter must match the number of arguments")
		return nil, false
	}
	return c.Argv[4:], ok
}

// forever is the reply for a field without a TTL.
const forever = -1

// fieldExpiry returns when a field expires, and whether it exists. o may be nil.
func fieldExpiry(o *store.Object, field []byte) (when int64, there bool) {
	if o == nil {
		return 0, false
	}
	return o.Dict().Time(field)
}

// httl mirrors t_hash.c:httlGenericCommand. Times count from base.
func httl(ks *Keyspace, c *client.Conn, base int64, seconds bool) {
	h, ok := ks.hashRead(c)
	if !ok {
		return
	}
	fields, ok := listedFields(c)
	if !ok {
		return
	}
	c.Array(len(fields))
	for _, f := range fields {
		switch when, there := fieldExpiry(h.o, f); {
		case !there:
			c.Int(fieldAbsent)
		case when == 0:
			c.Int(forever)
		case when < ks.now(), when == ks.now() && h.o.EncodingName(ks.DB.Limits) == "listpackex":
			c.Int(fieldAbsent)
		case seconds:
			c.Int((when + 999 - base) / 1000)
		default:
			c.Int(when - base)
		}
	}
}

// hpersist mirrors t_hash.c:hpersistCommand.
func hpersist(ks *Keyspace, c *client.Conn) {
	o, ok := ks.lookupWrite(c, c.Argv[1], store.Hash)
	if !ok {
		return
	}
	fields, ok := listedFields(c)
	if !ok {
		return
	}
	c.Array(len(fields))
	changed := false
	for _, f := range fields {
		switch when, there := fieldExpiry(o, f); {
		case !there, when != 0 && when < ks.now() && !c.MustObey(): // a master sends HDEL for a field that has really expired
			c.Int(fieldAbsent)
		case when == 0:
			c.Int(forever)
		default:
			o.Dict().SetTime(f, 0)
			changed = true
			c.Int(fieldChanged)
		}
	}
	if changed {
		ks.Notify(event.Hash, "hpersist", c.Argv[1])
		ks.Modified(c.Argv[1])
	}
}
