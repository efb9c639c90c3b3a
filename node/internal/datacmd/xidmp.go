package datacmd

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// xcfgSet mirrors t_stream.c:xcfgsetCommand. Changing a setting clears all idempotency IDs.
func xcfgSet(ks *Keyspace, c *client.Conn) {
	o := ks.writeOr(c, store.Stream, replyNoSuchKey)
	if o == nil {
		return
	}
	s, duration, most := o.Stream(), int64(-1), int64(-1)
	for i := 2; i < len(c.Argv); i += 2 {
		to, highest, unit := &duration, int64(86400), "seconds"
		opt := table.Option(c.Argv[i])
		switch {
		case opt == "idmp-duration" && i+1 < len(c.Argv):
		case opt == "idmp-maxsize" && i+1 < len(c.Argv):
			to, highest, unit = &most, 10000, "entries"
		default:
			c.SyntaxError()
			return
		}
		name := map[string]string{"seconds": "IDMP-DURATION", "entries": "IDMP-MAXSIZE"}[unit]
		if *to != -1 {
			c.Err("ERR " + name + " specified multiple times")
			return
		}
		var ok bool
		if *to, ok = c.IntArg(c.Argv[i+1]); !ok {
			return
		}
		if *to < 1 || *to > highest {
			c.Err("ERR " + name + " must be between 1 and " + string(cstr.FormatInt(highest)) + " " + unit)
			return
		}
	}
	if duration == -1 && most == -1 {
		c.Err("ERR At least one parameter must be specified")
		return
	}
	changed := false
	for _, set := range []struct {
		to    *int64
		value int64
	}{{&s.Duration, duration}, {&s.MaxEntries, most}} {
		if set.value != -1 && set.value != *set.to {
			*set.to, s.Producers, changed = set.value, nil, true
		}
	}
	ks.propagation.AddChanges(cstr.BoolInt(changed))
	c.OK()
}

// xidmpRecord mirrors t_stream.c:xidmprecordCommand.
func xidmpRecord(ks *Keyspace, c *client.Conn) {
	id, ok := streamIDArg(c, c.Argv[4])
	if !ok {
		return
	}
	key, producer, name := c.Argv[1], c.Argv[2], string(c.Argv[3])
	switch {
	case len(producer) == 0:
		c.Err("ERR producer ID must be non-empty")
		return
	case name == "":
		c.Err("ERR idempotent ID must be non-empty")
		return
	}
	s, ok := ks.streamTarget(c, key)
	switch {
	case !ok:
		return
	case s == nil:
		c.Err(noSuchKey)
		return
	case !s.Exists(id):
		c.Err("ERR No such message in stream")
		return
	}
	p := s.Producer(string(producer))
	if known, ok := p.ID(name); ok && known != id && c.MustObey() { // each node expires them by itself, and the master was first
		p.Drop(name)
	}
	switch known, ok := p.ID(name); {
	case !ok:
		s.Name(p, name, id)
		ks.DB.Name(string(key))
		ks.propagation.AddChanges(1)
		c.OK()
	case known == id:
		c.OK()
	default:
		c.Err("ERR IID already exists for this producer with a different stream ID")
	}
}
