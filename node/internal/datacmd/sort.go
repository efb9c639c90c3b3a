package datacmd

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// sorting holds the options of SORT.
type sorting struct {
	desc, alpha, keep bool // keep is set if BY is a constant, which leaves the order as it is
	by                []byte
	gets              [][]byte
	start, count      int64 // a count of -1 means all
	store             []byte
}

// sortCmd mirrors sort.c:sortCommandGeneric.
func sortCmd(ks *Keyspace, c *client.Conn, readOnly bool) {
	s, ok := ks.sorting(c, readOnly)
	if !ok || !checkedDestination(c, s.store) {
		return
	}
	o := ks.lookupRead(c.Argv[1])
	if o == nil {
		o = store.NewItems(nil)
	}
	if o.Kind != store.List && o.Kind != store.Set && o.Kind != store.SortedSet {
		c.Err(wrongType)
		return
	}
	if o.Kind == store.SortedSet && o.ZSet().Packed() { // SORT_RO changes the encoding too, which a snapshot may be reading
		ks.DB.Change(c.Argv[1])
		o = ks.DB.Held(o.Key())
		o.ZSet().Unpack()
	}
	if s.keep && o.Kind == store.Set && (s.store != nil || c.Has(client.InScript)) {
		s.keep, s.alpha, s.by = false, true, nil // a script or STORE needs a deterministic order
	}
	from, end := window(0, o.Len(), max(s.start, 0), s.count, false)
	var items [][]byte
	if s.keep {
		items = sortable(o, from, end, s.desc && o.Kind != store.Set)
	} else {
		items = sortable(o, 0, o.Len(), false)
		if !ks.order(s, items, from, end) {
			c.Err("ERR One or more scores can't be converted into double")
			return
		}
		items = items[from:end]
	}
	var out [][]byte // a nil element is a missing value
	for _, it := range items {
		if len(s.gets) == 0 {
			out = append(out, it)
		}
		for _, p := range s.gets {
			out = append(out, ks.byPattern(p, it))
		}
	}
	if s.store == nil {
		c.Array(len(out))
		for _, v := range out {
			if v == nil {
				c.Null()
			} else {
				c.Bulk(v)
			}
		}
		return
	}
	var list *store.Object
	if len(out) > 0 {
		list = store.NewItems(out)
	}
	ks.storeResult(s.store, list, event.List, "sortstore")
	ks.propagation.AddChanges(max(len(out)-1, 0))
	c.Int(int64(len(out)))
}

// sorting parses the options or replies. Patterns need the permission to read every key.
// In a cluster they must also stay in the slot of the key.
func (ks *Keyspace) sorting(c *client.Conn, readOnly bool) (s sorting, ok bool) {
	argv := c.Argv
	s.count = -1
	home := int(slot.Of(argv[1]))
	for i := 2; i < len(argv); i++ {
		more := len(argv) - 1 - i
		switch opt := table.Option(argv[i]); {
		case opt == "asc":
			s.desc = false
		case opt == "desc":
			s.desc = true
		case opt == "alpha":
			s.alpha = true
		case opt == "limit" && more >= 2:
			if s.start, ok = c.IntArg(argv[i+1]); !ok {
				return s, false
			}
			if s.count, ok = c.IntArg(argv[i+2]); !ok {
				return s, false
			}
			s.count = max(s.count, -1)
			i += 2
		case opt == "store" && !readOnly && more >= 1:
			i++
			s.store = argv[i]
		case opt == "by" && more >= 1:
			i++
			s.by = argv[i]
			if !strings.Contains(cstr.String(s.by), "*") {
				s.keep = true
			} else if !ks.patternAllowed(c, "BY", s.by, home) {
				return s, false
			}
		case opt == "get" && more >= 1:
			i++
			if !ks.patternAllowed(c, "GET", argv[i], home) {
				return s, false
			}
			s.gets = append(s.gets, argv[i])
		default:
			c.SyntaxError()
			return s, false
		}
	}
	return s, true
}

func (ks *Keyspace) patternAllowed(c *client.Conn, option string, pattern []byte, home int) bool {
	if !ks.Standalone && patternSlot(string(pattern)) != home && !(option == "GET" && cstr.String(pattern) == "#") {
		c.Err("ERR " + option + " option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.")
		return false
	}
	if !c.MustObey() && !c.User.ReadsAll(c.Cmd, c.Argv) { // Redis checks its append-only file too, and loses the result
		c.Err("ERR " + option + " option of SORT denied due to insufficient ACL permissions.")
		return false
	}
	return true
}

// sortable returns the elements [from, to) of a list, set or sorted set, or of its reverse.
func sortable(o *store.Object, from, to int, reversed bool) (items [][]byte) {
	if reversed {
		from, to = o.Len()-to, o.Len()-from
	}
	switch o.Kind {
	case store.Set:
		for i := from; i < to; i++ {
			name, _ := o.Dict().At(i)
			items = append(items, []byte(name))
		}
	case store.SortedSet:
		for m := range o.ZSet().Range(from, to) {
			items = append(items, []byte(m.Member))
		}
	default:
		items = o.Slice(from, to)
	}
	if reversed {
		slices.Reverse(items)
	}
	return items
}

// order sorts items so that at least [from, end) is in its final order. It returns false if a weight is not a number. Mirrors
// sort.c:sortCompare.
func (ks *Keyspace) order(s sorting, items [][]byte, from, end int) bool {
	type weighed struct {
		item, by []byte
		score    float64
		position int
	}
	all, ws := make([]weighed, len(items)), make([]*weighed, len(items))
	for i, it := range items {
		w := &all[i]
		*w = weighed{item: it, by: it, position: i}
		if s.by != nil {
			w.by = ks.byPattern(s.by, it)
		}
		if !s.alpha && w.by != nil {
			var ok bool
			if w.score, ok = cstr.FastFloat(w.by); !ok {
				return false
			}
		}
		if end := bytes.IndexByte(w.by, 0); s.store == nil && end >= 0 {
			w.by = w.by[:end] // strcoll in the C locale
		}
		ws[i] = w
	}
	order := func(a, b *weighed) int {
		var r int
		switch {
		case !s.alpha:
			if r = cmp.Compare(a.score, b.score); r == 0 {
				r = bytes.Compare(a.item, b.item)
			}
		case a.by == nil || b.by == nil:
			r = cstr.BoolInt(a.by != nil) - cstr.BoolInt(b.by != nil)
		default:
			r = bytes.Compare(a.by, b.by)
		}
		if s.desc {
			return -r
		}
		return r
	}
	stable := func(a, b *weighed) int { return cmp.Or(order(a, b), a.position-b.position) }
	switch {
	case end-from == len(ws):
		slices.SortFunc(ws, stable)
	case s.by != nil:
		sortWindow(ws, order, from, end-1)
	default:
		sortWindow(ws, stable, from, end-1)
	}
	for i := range ws {
		items[i] = ws[i].item
	}
	return true
}

// byPattern returns the value that a pattern selects for an element, or nil. "*" and "->" count only before a NUL. Mirrors
// sort.c:lookupKeyByPattern.
func (ks *Keyspace) byPattern(pattern, item []byte) []byte {
	if cstr.String(pattern) == "#" {
		return item
	}
	star := strings.IndexByte(cstr.String(pattern), '*')
	if star < 0 {
		return nil
	}
	before, after := pattern[:star], pattern[star+1:]
	var field []byte
	if i := strings.Index(cstr.String(after), "->"); i >= 0 && i+2 < len(after) {
		after, field = after[:i], after[i+2:]
	}
	o := ks.lookupRead(slices.Concat(before, item, after))
	switch {
	case o == nil:
		return nil
	case field != nil && o.Kind == store.Hash:
		h := hash{ks: ks, key: []byte(o.Key()), o: o}
		v, _ := h.get(field, 0)
		return v
	case field == nil && o.Kind == store.String:
		if o.Str == nil {
			return []byte{}
		}
		return o.Str
	}
	return nil
}
