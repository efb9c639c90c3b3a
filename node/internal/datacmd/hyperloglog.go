package datacmd

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/hyperloglog"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

const wrongRuns = "INVALIDOBJ Corrupted HLL object detected"

// checkHLL returns an object's HyperLogLog for reading, or replies with an error. Mirrors hyperloglog.c:isHLLObjectOrReply.
func checkHLL(c *client.Conn, o *store.Object) (h hyperloglog.HLL, ok bool) {
	if _, ok = checkType(c, o, store.String); !ok {
		return nil, false
	}
	if !hyperloglog.Valid(o.Str) {
		c.Err("WRONGTYPE Key is not a valid HyperLogLog string value.")
		return nil, false
	}
	return o.Str, true
}

// editHLL returns an object's HyperLogLog, which [checkHLL] has accepted, for a change in place.
func editHLL(o *store.Object) hyperloglog.HLL {
	o.Unshare()
	return o.Str
}

func newHLL() *store.Object { return &store.Object{Str: hyperloglog.New(), Encoding: store.Raw} }

// pfadd mirrors hyperloglog.c:pfaddCommand.
func pfadd(ks *Keyspace, c *client.Conn) {
	key := c.Argv[1]
	o, changes := ks.DB.Lookup(key, ks.now()), 0
	if o == nil {
		o = newHLL()
		ks.setKey(key, o, 0)
		changes++
	}
	_, ok := checkHLL(c, o)
	if !ok {
		return
	}
	h, limit := editHLL(o), int(ks.Settings.HLLSparseMaxBytes)
	for _, element := range c.Argv[2:] {
		var changed bool
		if h, changed, ok = h.Add(element, limit); !ok {
			c.Err(wrongRuns)
			return
		}
		o.Str, o.Encoding = h, store.Raw
		changes += cstr.BoolInt(changed)
	}
	if changes > 0 {
		h.Outdate()
		ks.updated(key, changes, event.String, "pfadd")
	}
	c.Int(int64(min(changes, 1)))
}

// pfcount mirrors hyperloglog.c:pfcountCommand. Caching the estimate of a single key counts as a write.
func pfcount(ks *Keyspace, c *client.Conn) {
	if len(c.Argv) > 2 {
		var u hyperloglog.Union
		if _, ok := ks.mergeInto(&u, c, c.Argv[1:]); ok {
			c.Int(int64(u.Count()))
		}
		return
	}
	key := c.Argv[1]
	ks.DB.Change(key)
	o := ks.lookupRead(key)
	if o == nil {
		c.Int(0)
		return
	}
	h, ok := checkHLL(c, o)
	if !ok {
		return
	}
	n, ok := h.Estimate()
	if !ok {
		if n, ok = h.Count(); !ok {
			c.Err(wrongRuns)
			return
		}
		editHLL(o).SetEstimate(n)
		o.Encoding = store.Raw
		ks.Modified(key)
	}
	c.Int(int64(n))
}

// mergeInto merges the keys' HyperLogLogs, or replies with an error. A missing key counts as empty.
func (ks *Keyspace) mergeInto(u *hyperloglog.Union, c *client.Conn, keys [][]byte) (dense, ok bool) {
	for _, k := range keys {
		o := ks.lookupRead(k)
		if o == nil {
			continue
		}
		h, ok := checkHLL(c, o)
		if !ok {
			return false, false
		}
		dense = dense || h.Dense()
		if !u.Merge(h) {
			c.Err(wrongRuns)
			return false, false
		}
	}
	return dense, true
}

// pfmerge mirrors hyperloglog.c:pfmergeCommand.
func pfmerge(ks *Keyspace, c *client.Conn) {
	var u hyperloglog.Union
	dense, ok := ks.mergeInto(&u, c, c.Argv[1:])
	if !ok {
		return
	}
	key := c.Argv[1]
	o := ks.DB.Lookup(key, ks.now())
	if o == nil {
		o = newHLL()
		ks.setKey(key, o, 0)
	}
	h := editHLL(o)
	if dense {
		h, _ = h.MakeDense() // cannot fail: the merge validated it
	}
	h = h.RaiseTo(&u, int(ks.Settings.HLLSparseMaxBytes))
	h.Outdate()
	o.Str, o.Encoding = h, store.Raw
	ks.updated(key, 1, event.String, "pfadd")
	c.OK()
}

// pfdebug mirrors hyperloglog.c:pfdebugCommand.
func pfdebug(ks *Keyspace, c *client.Conn) {
	sub := table.Option(c.Argv[1])
	if sub == "simd" {
		if !slices.Contains([]string{"on", "off"}, table.Option(c.Argv[2])) {
			c.Err("ERR Argument must be ON or OFF")
		}
		c.Status("disabled") // this node has no SIMD code
		return
	}
	o := ks.DB.Lookup(c.Argv[2], ks.now())
	if o == nil {
		c.Err("ERR The specified key does not exist")
		return
	}
	h, ok := checkHLL(c, o)
	if !ok {
		return
	}
	switch sub {
	case "getreg":
		if h, _, ok = ks.makeDense(c, o); ok {
			c.Array(hyperloglog.Registers)
			for _, r := range h.Registers() {
				c.Int(int64(r))
			}
		}
	case "decode":
		if h.Dense() {
			c.Err("ERR HLL encoding is not sparse")
		} else {
			c.Text(h.Runs())
		}
	case "encoding":
		if h.Dense() {
			c.Status("dense")
		} else {
			c.Status("sparse")
		}
	case "todense":
		if _, changed, ok := ks.makeDense(c, o); ok {
			c.Int(int64(cstr.BoolInt(changed)))
		}
	default:
		c.Err("ERR Unknown PFDEBUG subcommand '" + cstr.String(c.Argv[1]) + "'")
	}
}

// makeDense converts a value to the dense encoding, or replies with an error.
func (ks *Keyspace) makeDense(c *client.Conn, o *store.Object) (h hyperloglog.HLL, changed, ok bool) {
	h = o.Str
	if changed = !h.Dense(); changed {
		if h, ok = h.MakeDense(); !ok {
			c.Err(wrongRuns)
			return nil, false, false
		}
		o.Str, o.Encoding = h, store.Raw
		ks.propagation.AddChanges(1)
	}
	return h, changed, true
}

// pfselftest mirrors hyperloglog.c:pfselftestCommand.
func pfselftest(ks *Keyspace, c *client.Conn) {
	if err := hyperloglog.SelfTest(ks.Rand.Uint64()); err != nil {
		c.Err("ERR TESTFAILED " + err.Error())
		return
	}
	c.OK()
}
