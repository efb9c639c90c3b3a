package store

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// longList is the length above which [Limits.ChunkLists] moves a list from [Object.Items] to chunks.
const longList = 16

// listState holds the state of a list apart from [Object.Items].
type listState struct {
	limits *Limits
	quick  bool // it is a quicklist: several listpacks
	// compressed is what [Limits.CompressLists] was when it became a quicklist.
	compressed bool
	size       int     // the size as a single listpack, in bytes; zero if not yet computed
	chunks     *chunks // if not nil, it has the items
}

// list returns a list's state, creating it for an Object that was built as a literal.
func (o *Object) list() *listState {
	if o.listState == nil {
		o.listState = &listState{}
	}
	return o.listState
}

// NewList returns an empty list.
func (db *DB) NewList() *Object { return &Object{Kind: List, listState: &listState{limits: db.Limits}} }

// NewItems returns a list that takes ownership of items.
func NewItems(items [][]byte) *Object { return &Object{Kind: List, Items: items} }

// chunked returns the chunks of a list, or nil if its items are in [Object.Items].
func (o *Object) chunked() *chunks {
	if o.listState == nil {
		return nil
	}
	return o.listState.chunks
}

// chunkIfLong moves the items of a long list to chunks, if its keyspace allows that.
func (o *Object) chunkIfLong() {
	r := o.list()
	if len(o.Items) <= longList || r.limits == nil || !r.limits.ChunkLists {
		return
	}
	r.chunks = &chunks{}
	for i, item := range o.Items {
		r.chunks.insert(i, item)
	}
	o.Items = nil
}

// Item returns item i of a list. Callers may keep the items of a list, but must not write to them.
func (o *Object) Item(i int) []byte {
	if l := o.chunked(); l != nil {
		c, at := l.find(i)
		return c.item(at)
	}
	return o.Items[i]
}

// Walk yields n items of a list with their indexes, starting at item first. The step is 1 or -1.
func (o *Object) Walk(first, n, step int) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		if l := o.chunked(); l != nil {
			l.walk(first, n, step, yield)
			return
		}
		for i := first; i != first+n*step; i += step {
			if !yield(i, o.Items[i]) {
				return
			}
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
	o.list().count(1, item)
	if l := o.chunked(); l != nil {
		l.insert(i, item)
		return
	}
	o.Items = slices.Insert(o.Items, i, bytes.Clone(item))
	o.chunkIfLong()
}

// delete removes item i of a list and returns it.
func (o *Object) delete(i int) (item []byte) {
	switch l := o.chunked(); {
	case l != nil:
		item = l.delete(i)
	case i == 0:
		item, o.Items[0] = o.Items[0], nil
		o.Items = o.Items[1:]
	default:
		item = o.Items[i]
		o.Items = slices.Delete(o.Items, i, i+1)
	}
	o.list().count(-1, item)
	return item
}

// count updates the list's size for n more items like this one.
func (r *listState) count(n int, item []byte) {
	if r.size > 0 {
		r.size += n * listpack.Size(item)
	}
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
	if l := o.chunked(); l != nil {
		removed = l.remove(item, most, fromTail)
	} else {
		if fromTail {
			slices.Reverse(o.Items)
		}
		o.Items = slices.DeleteFunc(o.Items, func(it []byte) bool {
			if removed == most || !bytes.Equal(it, item) {
				return false
			}
			removed++
			return true
		})
		if fromTail {
			slices.Reverse(o.Items)
		}
	}
	o.list().count(-removed, item)
	return removed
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
	if o.list().quick {
		return
	}
	size := o.packedSize()
	for _, it := range items {
		size += len(it)
	}
	bytes, most := o.list().limits.list()
	o.list().quick = size > bytes || o.Len()+len(items) > most
	o.list().compressed = o.list().limits.CompressLists
}

// Compressed reports whether Redis would compress the inner nodes of a quicklist.
func (o *Object) Compressed() bool { return o.list().compressed }

// Shrunk must be called after a list has lost items, since it may now fit one listpack. Mirrors t_list.c:listTypeTryConvertQuicklist,
// except for short lists that Redis still holds in several listpacks.
func (o *Object) Shrunk() {
	if l := o.chunked(); l != nil && l.len <= longList/4 {
		o.Items = o.Slice(0, l.len)
		cloneEach(o.Items) // so that they do not keep whole chunks alive
		o.listState.chunks = nil
	}
	if o.list().quick {
		bytes, most := o.list().limits.list()
		o.list().quick = o.packedSize() > bytes/2 || o.Len() > most/2
	}
}

// packedSize returns the size of the list as a single listpack, in bytes.
func (o *Object) packedSize() int {
	if o.list().size == 0 {
		o.list().size = 7
		for _, it := range o.AllItems() {
			o.list().size += listpack.Size(it)
		}
	}
	return o.list().size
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
