package store

import (
	"iter"
	"math"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// longList is the length above which a list moves from a page to chunks.
const longList = 16

// NewList returns an empty list.
func (db *DB) NewList() *Object { return &Object{Kind: List, body: db.small} }

// NewItems returns a list with copies of items.
func NewItems(items [][]byte) *Object {
	o := &Object{Kind: List, body: &body{}}
	o.setItems(items)
	return o
}

// setItems replaces the items of a list.
func (o *Object) setItems(items [][]byte) {
	o.Str, o.body = nil, &body{limits: o.body.limits}
	o.reserveItems(items)
	for _, item := range items {
		o.PushTail(item)
	}
}

func (o *Object) reserveItems(items [][]byte) {
	room := 0
	for _, item := range items[:min(len(items), longList)] {
		room += cost(len(item))
	}
	o.reserve(room)
}

// chunk moves the items of a short list to chunks.
func (o *Object) chunk() {
	l := &chunks{}
	for i, item := range o.AllItems() {
		l.insert(i, item)
	}
	o.Str, o.body = nil, &body{limits: o.body.limits, list: l}
}

// Item returns item i of a list. Callers may keep the items of a list, but must not write to them.
func (o *Object) Item(i int) []byte {
	if l := o.body.list; l != nil {
		c, at := l.find(i)
		return c.item(at)
	}
	return o.page().item(i)
}

// Walk yields n items of a list with their indexes, starting at item first. The step is 1 or -1.
func (o *Object) Walk(first, n, step int) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) { o.walk(first, n, step, yield) } // short enough to be inlined, so a loop does not allocate
}

func (o *Object) walk(first, n, step int, yield func(int, []byte) bool) {
	if l := o.body.list; l != nil {
		l.walk(first, n, step, yield)
		return
	}
	for i := first; i != first+n*step; i += step {
		if !yield(i, o.page().item(i)) {
			return
		}
	}
}

// AllItems yields the items of a list with their indexes, head first.
func (o *Object) AllItems() iter.Seq2[int, []byte] { return o.Walk(0, o.Len(), 1) }

// Slice returns the items [from, to) of a list in a new slice.
func (o *Object) Slice(from, to int) [][]byte {
	items := make([][]byte, 0, to-from)
	for _, item := range o.Walk(from, to-from, 1) {
		items = append(items, item)
	}
	return items
}

// Insert adds a copy of item before item i of a list.
func (o *Object) Insert(i int, item []byte) {
	if o.body.list == nil {
		if p := o.edit(); p.len() < longList && p.makeRoom(cost(len(item)), chunkBytes) {
			p.insert(i, item)
			return
		}
		o.chunk()
	}
	o.body.list.insert(i, item)
}

// delete removes item i of a list and returns it.
func (o *Object) delete(i int) []byte {
	if l := o.body.list; l != nil {
		return l.delete(i)
	}
	item := o.page().item(i)
	o.edit().delete(i)
	return item
}

// PushHead adds a copy of item at the head of a list.
func (o *Object) PushHead(item []byte) { o.Insert(0, item) }

// PushTail adds a copy of item at the tail of a list.
func (o *Object) PushTail(item []byte) { o.Insert(o.Len(), item) }

// PopHead removes the first item of a nonempty list.
func (o *Object) PopHead() []byte { return o.delete(0) }

// PopTail removes the last item of a nonempty list.
func (o *Object) PopTail() []byte { return o.delete(o.Len() - 1) }

// Replace sets item i of a list to a copy of item.
func (o *Object) Replace(i int, item []byte) {
	o.delete(i)
	o.Insert(i, item)
}

// Remove deletes up to most items that equal item, nearest to one end first, and returns how many.
func (o *Object) Remove(item []byte, most int, fromTail bool) (removed int) {
	if l := o.body.list; l != nil {
		return l.remove(item, most, fromTail)
	}
	return o.edit().remove(item, most, fromTail)
}

// Trim removes the given numbers of items from the head and the tail. The list must have that many.
func (o *Object) Trim(head, tail int) {
	for range head {
		o.PopHead()
	}
	for range tail {
		o.PopTail()
	}
}

// Grow converts a list's encoding, if necessary, before items are added. Mirrors t_list.c:listTypeTryConvertListpack.
func (o *Object) Grow(items ...[]byte) {
	if o.form == table {
		return
	}
	o.reserveItems(items)
	size := o.packedSize()
	for _, it := range items {
		size += len(it)
	}
	if bytes, most := o.body.limits.list(); size > bytes || o.Len()+len(items) > most {
		o.form = table
	}
	o.compressed = o.body.limits.CompressLists
}

// Compressed reports whether Redis would compress the inner nodes of a quicklist.
func (o *Object) Compressed() bool { return o.compressed }

// Shrunk must be called after a list has lost items, since it may now fit one listpack. Mirrors t_list.c:listTypeTryConvertQuicklist,
// except for short lists that Redis still holds in several listpacks.
func (o *Object) Shrunk() {
	if l := o.body.list; l != nil && l.len <= longList/4 && l.packed <= chunkBytes/2 {
		o.setItems(o.Slice(0, l.len))
	}
	if o.form == table {
		if bytes, most := o.body.limits.list(); o.packedSize() <= bytes/2 && o.Len() <= most/2 {
			o.form = packed
		}
	}
}

// packedSize returns the size of the list as a single listpack, in bytes.
func (o *Object) packedSize() int {
	if l := o.body.list; l != nil {
		return packedHead + l.packed
	}
	size := packedHead
	for i := range o.page().len() {
		size += listpack.Size(o.page().item(i))
	}
	return size
}

// safeNode is the byte limit of a list's listpack when list-max-listpack-size counts items (SIZE_SAFETY_LIMIT).
const safeNode = 8192

// list returns the limits of one listpack of a list, in bytes and items. Mirrors quicklist.c:quicklistNodeLimit.
func (l *Limits) list() (bytes, items int) {
	if l.ListSize >= 0 {
		return safeNode, max(l.ListSize, 1)
	}
	return 4096 << min(-l.ListSize-1, 4), math.MaxInt
}
