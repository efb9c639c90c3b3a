package datacmd

import (
	"bytes"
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
	if !ok {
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
		if items, ok = ks.order(s, sortable(o, 0, o.Len(), false), from, end); !ok {
			c.Err("ERR One or more scores can't be converted into double")
			return
		}
	}
	out := items // a nil element is a missing value
	if len(s.gets) > 0 {
		out = nil
		for _, it := range items {
			for _, p := range s.gets {
				out = append(out, ks.byPattern(p, it))
			}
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
		items = make([][]byte, 0, to-from)
		for i := from; i < to; i++ {
			name, _ := o.Dict().At(i)
			items = append(items, []byte(name))
		}
	case store.SortedSet:
		items = make([][]byte, 0, to-from)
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

// weighed is an element of SORT. It has no pointers, so it is cheap to move.
type weighed struct {
	score    float64 // zero with ALPHA, and negated with DESC
	position int
}

// order returns the elements [from, end) of the sorted items. ok is false if a weight is not a number. Mirrors sort.c:sortCompare.
func (ks *Keyspace) order(s sorting, items [][]byte, from, end int) (sorted [][]byte, ok bool) {
	sign := 1 - 2*cstr.BoolInt(s.desc)
	ws, texts := make([]weighed, len(items)), items // texts decide between equal scores; nil comes first
	if s.alpha {
		texts = make([][]byte, len(items))
	}
	for i, by := range items {
		ws[i].position = i
		if s.by != nil {
			by = ks.byPattern(s.by, by)
		}
		switch {
		case s.alpha && s.store == nil:
			texts[i], _, _ = bytes.Cut(by, []byte{0}) // strcoll in the C locale
		case s.alpha:
			texts[i] = by
		default:
			score, ok := cstr.FastFloat(by)
			if !ok {
				return nil, false
			}
			ws[i].score = score * float64(sign)
		}
	}
	stable := s.by == nil || end-from == len(ws) // otherwise equal elements end where Redis's partial sort leaves them
	compare := func(a, b weighed) int {
		if a.score != b.score {
			return 1 - 2*cstr.BoolInt(a.score < b.score)
		}
		x, y := texts[a.position], texts[b.position]
		r := bytes.Compare(x, y)
		if r == 0 {
			r = cstr.BoolInt(x != nil) - cstr.BoolInt(y != nil)
		}
		if r == 0 && stable {
			return a.position - b.position
		}
		return sign * r
	}
	if end-from == len(ws) {
		slices.SortFunc(ws, compare)
	} else {
		sortWindow(ws, compare, from, end-1)
	}
	sorted = make([][]byte, end-from)
	for i, w := range ws[from:end] {
		sorted[i] = items[w.position]
	}
	return sorted, true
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
