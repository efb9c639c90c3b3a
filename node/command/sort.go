package command

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

func init() {
	register(map[string]handler{
		"sort":    func(e *Engine, c *Client) { sortCmd(e, c, false) },
		"sort_ro": func(e *Engine, c *Client) { sortCmd(e, c, true) },
	})
}

// sorting is what the options of SORT say.
type sorting struct {
	desc, alpha, keep bool // keep: BY a constant leaves the order as it is
	by                []byte
	gets              [][]byte
	start, count      int64 // count -1: all
	store             []byte
}

// sortCmd mirrors sort.c:sortCommandGeneric.
func sortCmd(e *Engine, c *Client, readOnly bool) {
	s, ok := e.sorting(c, readOnly)
	if !ok {
		return
	}
	o := e.find(c.argv[1])
	if o == nil {
		o = store.NewItems(nil)
	}
	if o.Kind != store.List && o.Kind != store.Set && o.Kind != store.SortedSet {
		c.err(wrongType)
		return
	}
	if o.Kind == store.SortedSet && o.ZSet.Packed() { // SORT_RO changes the encoding too, which a snapshot may be reading
		e.DB.Change(c.argv[1])
		o = e.DB.Held(o.Key())
		o.ZSet.Unpack()
	}
	if s.keep && o.Kind == store.Set && (s.store != nil || c.has(inScript)) {
		s.keep, s.alpha, s.by = false, true, nil // the order of a set must not reach a script or a key
	}
	from, end := window(0, o.Len(), max(s.start, 0), s.count, false)
	var items [][]byte
	if s.keep {
		items = sortable(o, from, end, s.desc && o.Kind != store.Set)
	} else {
		items = sortable(o, 0, o.Len(), false)
		if !e.order(s, items, from, end) {
			c.err("ERR One or more scores can't be converted into double")
			return
		}
		items = items[from:end]
	}
	var out [][]byte // nil: no such value
	for _, it := range items {
		if len(s.gets) == 0 {
			out = append(out, it)
		}
		for _, p := range s.gets {
			out = append(out, e.byPattern(p, it))
		}
	}
	if s.store == nil {
		c.array(len(out))
		for _, v := range out {
			if v == nil {
				c.null()
			} else {
				c.bulk(v)
			}
		}
		return
	}
	var list *store.Object
	if len(out) > 0 {
		for i := range out {
			out[i] = append([]byte{}, out[i]...)
		}
		list = store.NewItems(out)
	}
	e.store(s.store, list, listEvents, "sortstore")
	e.dirtied(max(len(out)-1, 0))
	c.int(int64(len(out)))
}

// sorting parses the options or replies. Patterns need the permission to read every key.
// In a cluster they must also stay in the slot of the key.
func (e *Engine) sorting(c *Client, readOnly bool) (s sorting, ok bool) {
	argv := c.argv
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
			if s.start, ok = c.intArg(argv[i+1]); !ok {
				return s, false
			}
			if s.count, ok = c.intArg(argv[i+2]); !ok {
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
			if !strings.Contains(cString(s.by), "*") {
				s.keep = true
			} else if !e.patternAllowed(c, "BY", s.by, home) {
				return s, false
			}
		case opt == "get" && more >= 1:
			i++
			if !e.patternAllowed(c, "GET", argv[i], home) {
				return s, false
			}
			s.gets = append(s.gets, argv[i])
		default:
			c.syntax()
			return s, false
		}
	}
	return s, true
}

func (e *Engine) patternAllowed(c *Client, option string, pattern []byte, home int) bool {
	if !e.standalone && patternSlot(string(pattern)) != home && !(option == "GET" && cString(pattern) == "#") {
		c.err("ERR " + option + " option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.")
		return false
	}
	if !c.user.ReadsAll(c.cmd, c.argv) {
		c.err("ERR " + option + " option of SORT denied due to insufficient ACL permissions.")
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
			name, _ := o.Dict.At(i)
			items = append(items, []byte(name))
		}
	case store.SortedSet:
		for m := range o.ZSet.Range(from, to) {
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

// order sorts items in place, at least those from one place to before another; false when a weight is no number.
// Mirrors sort.c:sortCompare.
func (e *Engine) order(s sorting, items [][]byte, from, end int) bool {
	type weighed struct {
		item, by []byte
		score    float64
	}
	ws := make([]weighed, len(items))
	for i, it := range items {
		w := weighed{item: it, by: it}
		if s.by != nil {
			w.by = e.byPattern(s.by, it)
		}
		if !s.alpha && w.by != nil {
			var ok bool
			if w.score, ok = fastFloat(w.by); !ok {
				return false
			}
		}
		ws[i] = w
	}
	compare := bytes.Compare
	if s.store == nil {
		compare = func(a, b []byte) int { return cmp.Compare(cString(a), cString(b)) } // strcoll, in the locale C
	}
	order := func(a, b weighed) int {
		var r int
		switch {
		case !s.alpha:
			if r = cmp.Compare(a.score, b.score); r == 0 {
				r = bytes.Compare(a.item, b.item)
			}
		case a.by == nil || b.by == nil:
			r = b2i(a.by != nil) - b2i(b.by != nil)
		default:
			r = compare(a.by, b.by)
		}
		if s.desc {
			return -r
		}
		return r
	}
	if s.by != nil && end-from < len(ws) {
		sortWindow(ws, order, from, end-1)
	} else {
		slices.SortStableFunc(ws, order)
	}
	for i := range ws {
		items[i] = ws[i].item
	}
	return true
}

// byPattern returns the value that a pattern names for an element, nil if there is
// none. The star and the arrow count before a NUL only. Mirrors sort.c:lookupKeyByPattern.
func (e *Engine) byPattern(pattern, item []byte) []byte {
	if cString(pattern) == "#" {
		return item
	}
	star := strings.IndexByte(cString(pattern), '*')
	if star < 0 {
		return nil
	}
	before, after := pattern[:star], pattern[star+1:]
	var field []byte
	if i := strings.Index(cString(after), "->"); i >= 0 && i+2 < len(after) {
		after, field = after[:i], after[i+2:]
	}
	o := e.find(slices.Concat(before, item, after))
	switch {
	case o == nil:
		return nil
	case field != nil && o.Kind == store.Hash:
		h := hash{e: e, key: []byte(o.Key()), o: o}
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
