package datacmd

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// fieldOptions are the options of HSETEX and HGETEX.
type fieldOptions struct {
	when     int64 // the expiry, if timed is set
	timed    bool  // EX, PX, EXAT or PXAT was given
	at       int   // the index of its argument
	persist  bool
	keep     bool // KEEPTTL
	fxx, fnx bool
	first    int // the index of the first field
	count    int
}

// fieldOptions mirrors t_hash.c:parseHashFieldExpireArgs.
func (ks *Keyspace) fieldOptions(c *client.Conn) (o fieldOptions, ok bool) {
	sets := c.Cmd.Name == "hsetex"
	words := 1 + cstr.BoolInt(sets) // arguments per field
	argv := c.Argv
	fail := func(text string) (fieldOptions, bool) {
		c.Err("ERR " + text)
		return o, false
	}
	several := "Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified"
	if sets {
		several = "Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified"
	}
	for i := 2; i < len(argv); i++ {
		switch word := table.Option(argv[i]); word {
		case "fields":
			if o.first != 0 {
				return fail("FIELDS keyword specified multiple times")
			}
			if i+1 >= len(argv) {
				c.ArityError()
				return o, false
			}
			if o.count, ok = fieldCount(c, argv[i+1], "invalid number of fields"); !ok {
				return o, false
			}
			o.first = i + 2
			if o.count*words > len(argv)-o.first {
				return fail("wrong number of arguments")
			}
			i = o.first + o.count*words - 1
		case "ex", "px", "exat", "pxat":
			if o.timed || o.keep || o.persist {
				return fail(several)
			}
			if i == len(argv)-1 {
				return fail("missing expire time")
			}
			i++
			unit, base := int64(1), ks.now()
			if word[0] == 'e' {
				unit = 1000
			}
			if len(word) == 4 {
				base = 0
			}
			o.timed, o.at = true, i
			if o.when, ok = fieldTime(c, argv[i], base, unit); !ok {
				return o, false
			}
		case "persist":
			if o.timed || o.persist {
				return fail(several)
			}
			o.persist = true
		case "keepttl":
			if o.timed || o.keep {
				return fail(several)
			}
			o.keep = true
		case "fxx", "fnx":
			if o.fxx || o.fnx {
				return fail("Only one of FXX or FNX arguments can be specified")
			}
			o.fxx, o.fnx = word == "fxx", word == "fnx"
		default:
			return fail("unknown argument: " + cstr.String(argv[i]))
		}
	}
	switch {
	case o.first == 0:
		return fail("missing FIELDS argument")
	case sets && o.persist, !sets && (o.keep || o.fxx || o.fnx):
		return fail("unknown argument")
	}
	return o, true
}

// hsetex mirrors t_hash.c:hsetexCommand.
func hsetex(ks *Keyspace, c *client.Conn) {
	opt, ok := ks.fieldOptions(c)
	if !ok {
		return
	}
	key := c.Argv[1]
	o, ok := ks.lookupWrite(c, key, store.Hash)
	switch {
	case !ok:
		return
	case o == nil && opt.fxx:
		c.Int(0)
		return
	}
	h := hash{ks: ks, key: key, o: o}
	h.create()
	pairs := c.Argv[opt.first : opt.first+2*opt.count]
	gone := 0
	if opt.fxx || opt.fnx {
		met := true
		for i := 0; i < len(pairs) && met; i += 2 {
			_, s := h.get(pairs[i], batch)
			gone += cstr.BoolInt(s == expired)
			met = opt.fxx == (s == present)
		}
		if !met {
			c.Int(0)
			if gone > 0 {
				ks.server.KeyModified(key)
				ks.Notify(event.Hash, "hexpired", key)
			}
			h.dropEmpty()
			return
		}
	}
	d := h.o.Dict()
	d.ExpectFields(c.Argv[opt.first:])
	var t *timing
	if opt.timed {
		t = h.timing(opt.when, 0)
	}
	changed, deleted := false, false
	for i := 0; i < len(pairs); i += 2 {
		d.SetField(pairs[i], pairs[i+1], opt.timed || opt.keep)
		if opt.timed {
			r := t.set(pairs[i])
			changed, deleted = changed || r == fieldChanged, deleted || r == fieldDeleted
		}
	}
	if opt.timed {
		t.done()
	}
	switch {
	case deleted:
		ks.propagation.Prevent()
	case opt.timed && table.Option(c.Argv[opt.at-1]) != "pxat":
		argv := slices.Clone(c.Argv[1:])
		argv[opt.at-2], argv[opt.at-1] = []byte("PXAT"), cstr.FormatInt(opt.when)
		ks.propagation.Replace(string(c.Argv[0]), argv...)
	}
	c.Int(1)
	ks.modifiedBy(key, opt.count)
	if gone > 0 {
		ks.Notify(event.Hash, "hexpired", key)
	}
	ks.Notify(event.Hash, "hset", key)
	if deleted {
		ks.Notify(event.Hash, "hdel", key)
	} else if changed {
		ks.Notify(event.Hash, "hexpire", key)
	}
	h.dropEmpty()
}

// hgetex mirrors t_hash.c:hgetexCommand.
func hgetex(ks *Keyspace, c *client.Conn) {
	key := c.Argv[1]
	o, ok := ks.lookupWrite(c, key, store.Hash)
	if !ok {
		return
	}
	opt, ok := ks.fieldOptions(c)
	if !ok {
		return
	}
	fields := c.Argv[opt.first : opt.first+opt.count]
	c.Array(opt.count)
	if o == nil {
		for range fields {
			c.Null()
		}
		return
	}
	h := hash{ks: ks, key: key, o: o}
	var t *timing
	if opt.persist {
		opt.when = unlimited
	}
	if opt.timed || opt.persist {
		t = h.timing(opt.when, 0)
	}
	gone, changed, deleted := 0, 0, 0
	for _, f := range fields {
		s := h.reply(c, f, batch)
		gone += cstr.BoolInt(s == expired)
		if s == present && t != nil {
			r := t.set(f)
			changed += cstr.BoolInt(r == fieldChanged)
			deleted += cstr.BoolInt(r == fieldDeleted)
		}
	}
	if t != nil {
		t.done()
	}
	if gone+changed+deleted == 0 {
		return
	}
	ks.modifiedBy(key, changed+deleted)
	if gone > 0 {
		ks.Notify(event.Hash, "hexpired", key)
	}
	named := append([][]byte{[]byte("FIELDS"), cstr.FormatInt(int64(opt.count))}, fields...)
	switch {
	case changed > 0 && opt.persist:
		ks.Notify(event.Hash, "hpersist", key)
		ks.propagation.Replace("HPERSIST", append([][]byte{key}, named...)...)
	case changed > 0:
		ks.Notify(event.Hash, "hexpire", key)
		ks.propagation.Replace("HPEXPIREAT", append([][]byte{key, cstr.FormatInt(opt.when)}, named...)...)
	case deleted > 0:
		ks.Notify(event.Hash, "hdel", key)
		ks.propagation.Prevent()
	}
	h.dropEmpty()
}

// hgetdel mirrors t_hash.c:hgetdelCommand.
func hgetdel(ks *Keyspace, c *client.Conn) {
	key := c.Argv[1]
	o, ok := ks.lookupWrite(c, key, store.Hash)
	if !ok {
		return
	}
	fields, ok := listedFields(c)
	if !ok {
		return
	}
	c.Array(len(fields))
	h := hash{ks: ks, key: key, o: o}
	gone, deleted := 0, 0
	for _, f := range fields {
		s := h.reply(c, f, batch)
		gone += cstr.BoolInt(s == expired)
		if s == present {
			h.o.Dict().Delete(f)
			deleted++
		}
	}
	if gone+deleted == 0 {
		return
	}
	ks.modifiedBy(key, deleted)
	if gone > 0 {
		ks.Notify(event.Hash, "hexpired", key)
	}
	if deleted > 0 {
		ks.Notify(event.Hash, "hdel", key)
		ks.propagation.Replace("HDEL", append([][]byte{key}, fields...)...)
	}
	ks.DB.Timeless(h.o)
	h.dropEmpty()
}
