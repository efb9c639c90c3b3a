package store

import (
	"bytes"
	"math"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// row is what a list has beside its items.
type row struct {
	limits *Limits
	quick  bool     // it is a quicklist: several listpacks
	size   int      // in bytes as one listpack, 0: to be counted
	room   [][]byte // has the items, and room on both sides of them
	free   int      // items that fit before the first
}

// list returns the row of a list, which one that was put together by hand has not got yet.
func (o *Object) list() *row {
	if o.row == nil {
		o.row = &row{}
	}
	return o.row
}

// NewList returns an empty list.
func (db *DB) NewList() *Object { return &Object{Kind: List, row: &row{limits: db.Limits}} }

// NewItems returns a list of items, which it owns from now on.
func NewItems(items [][]byte) *Object { return &Object{Kind: List, Items: items} }

// inRoom reports whether the items are where the row has put them. Callers may have assigned others.
func (o *Object) inRoom() bool {
	r := o.list()
	return len(o.Items) > 0 && r.free < len(r.room) && &r.room[r.free] == &o.Items[0]
}

// move gives the items new memory, with room for so many before and after them.
func (o *Object) move(before, after int) {
	r, n := o.list(), len(o.Items)
	r.free, r.room = before, make([][]byte, before+n+after)
	copy(r.room[before:], o.Items)
	o.Items = r.room[before : before+n]
}

// PushHead adds an item before the first of a list, which owns it from now on.
func (o *Object) PushHead(item []byte) {
	r, n := o.list(), len(o.Items)
	if r.free == 0 || !o.inRoom() {
		o.move(n+2, min(cap(o.Items)-n, n))
	}
	r.free--
	o.Items = r.room[r.free : r.free+1+n]
	o.Items[0] = item
	r.grown(item)
}

// PushTail adds an item behind the last of a list, which owns it from now on.
func (o *Object) PushTail(item []byte) {
	r, n := o.list(), len(o.Items)
	if n == cap(o.Items) {
		o.move(min(r.free, n), n+2)
	}
	o.Items = append(o.Items, item)
	r.grown(item)
}

func (r *row) grown(item []byte) {
	if r.size > 0 {
		r.size += listpack.Size(item)
	}
}

// PopHead removes the first item of a list that has one.
func (o *Object) PopHead() []byte {
	item, r := o.Items[0], o.list()
	if o.inRoom() {
		r.free++
	}
	o.Items[0] = nil
	o.Items = o.Items[1:]
	r.shrunk(item)
	return item
}

// PopTail removes the last item of a list that has one.
func (o *Object) PopTail() []byte {
	last := len(o.Items) - 1
	item := o.Items[last]
	o.Items[last] = nil
	o.Items = o.Items[:last]
	o.list().shrunk(item)
	return item
}

func (r *row) shrunk(item []byte) {
	if r.size > 0 {
		r.size -= listpack.Size(item)
	}
}

// Replace puts an item, which the list owns from now on, in the place of item i.
func (o *Object) Replace(i int, item []byte) {
	o.list().shrunk(o.Items[i])
	o.list().grown(item)
	o.Items[i] = item
}

// Insert adds an item, which the list owns from now on, before item i. It moves the shorter part of the list.
func (o *Object) Insert(i int, item []byte) {
	if i < len(o.Items)/2 {
		o.PushHead(item)
		copy(o.Items, o.Items[1:i+1])
	} else {
		o.PushTail(item)
		copy(o.Items[i+1:], o.Items[i:])
	}
	o.Items[i] = item
}

// Remove deletes up to most items that equal item, the nearest to one end, and returns how many. It looks no further than the last of them.
func (o *Object) Remove(item []byte, most int, fromTail bool) (removed int) {
	end, step := 0, 1
	if fromTail {
		end, step = len(o.Items)-1, -1
	}
	last := end - step
	for i := end; i >= 0 && i < len(o.Items) && removed < most; i += step {
		if bytes.Equal(o.Items[i], item) {
			removed, last = removed+1, i
		}
	}
	for i, to := last, last; i != end-step; i -= step { // the matches gather at the end
		if !bytes.Equal(o.Items[i], item) {
			o.Items[to], o.Items[i] = o.Items[i], o.Items[to]
			to -= step
		}
	}
	if fromTail {
		o.Trim(0, removed)
	} else {
		o.Trim(removed, 0)
	}
	return removed
}

// Trim removes so many items from the head and from the tail of a list that has them.
func (o *Object) Trim(head, tail int) {
	for range head {
		o.PopHead()
	}
	for range tail {
		o.PopTail()
	}
}

// Grow prepares a list for more items. Mirrors t_list.c:listTypeTryConvertListpack.
func (o *Object) Grow(items ...[]byte) {
	if o.list().quick {
		return
	}
	size := o.packedSize()
	for _, it := range items {
		size += len(it)
	}
	bytes, most := o.list().limits.list()
	o.list().quick = size > bytes || len(o.Items)+len(items) > most
}

// Shrunk says that a list lost items: it may fit one listpack. Mirrors t_list.c:listTypeTryConvertQuicklist, but for lists whose
// items are few and still in several listpacks.
func (o *Object) Shrunk() {
	if n := len(o.Items); max(len(o.list().room), cap(o.Items)) > 8*(n+2) {
		o.move(n/2, n/2)
	}
	if o.list().quick {
		bytes, most := o.list().limits.list()
		o.list().quick = o.packedSize() > bytes/2 || len(o.Items) > most/2
	}
}

// packedSize is the size of a listpack with all items, in bytes.
func (o *Object) packedSize() int {
	if o.list().size == 0 {
		o.list().size = 7
		for _, it := range o.Items {
			o.list().size += listpack.Size(it)
		}
	}
	return o.list().size
}

// safeNode is up to how many bytes a listpack of a list has where its items are counted (SIZE_SAFETY_LIMIT).
const safeNode = 8192

// list is how large one listpack of a list may be, in bytes and items. Mirrors quicklist.c:quicklistNodeLimit.
func (l *Limits) list() (bytes, items int) {
	if l.ListSize >= 0 {
		return safeNode, max(l.ListSize, 1)
	}
	return 4096 << min(-l.ListSize-1, 4), math.MaxInt
}
