package store

import (
	"cmp"

	"github.com/slotdiff/slotdiff/node/listpack"
)

const (
	chunkItems = 256  // the most items in a chunk
	chunkBytes = 8192 // the size from which a chunk no longer grows
)

// chunks holds a long list as a doubly linked list of pages. It has no pointer per item, so the garbage collector has little to scan,
// and growing never copies more than one chunk. No chunk in the list is empty.
type chunks struct {
	head, tail *chunk
	len        int
	packed     int // the size of the items in a listpack, in bytes
}

// chunk is a run of consecutive items.
type chunk struct {
	prev, next *chunk
	page
	shared bool // a chunk of another list may have the same page
}

// edit returns the page for a change.
func (c *chunk) edit() *page {
	c.unshare(&c.shared)
	return &c.page
}

// takes reports whether the chunk, which may be nil, has or can make room for an item.
func (c *chunk) takes(item []byte) bool {
	return c != nil && c.len() < chunkItems && c.edit().makeRoom(cost(len(item)), chunkBytes)
}

// join makes two chunks neighbors. Nil stands for an end of the list.
func (l *chunks) join(prev, next *chunk) {
	if prev == nil {
		l.head = next
	} else {
		prev.next = next
	}
	if next == nil {
		l.tail = prev
	} else {
		next.prev = prev
	}
}

func (l *chunks) link(prev, c, next *chunk) {
	l.join(prev, c)
	l.join(c, next)
}

// find returns the chunk of item i and its index there. It walks from the nearer end.
func (l *chunks) find(i int) (*chunk, int) {
	if i < l.len/2 {
		c := l.head
		for ; i >= c.len(); c = c.next {
			i -= c.len()
		}
		return c, i
	}
	c, back := l.tail, l.len-i
	for ; back > c.len(); c = c.prev {
		back -= c.len()
	}
	return c, c.len() - back
}

// insert adds a copy of item before item i.
func (l *chunks) insert(i int, item []byte) {
	if i == l.len {
		l.insertBetween(l.tail, nil, item)
	} else if c, at := l.find(i); at == 0 {
		l.insertBetween(c.prev, c, item)
	} else if c.takes(item) {
		c.insert(at, item)
	} else {
		l.link(c, &chunk{page: c.slice(at, c.len(), 0)}, c.next)
		c.page = c.slice(0, at, 0)
		l.insertBetween(c, c.next, item)
	}
	l.len++
	l.packed += listpack.Size(item)
}

func (l *chunks) insertBetween(prev, next *chunk, item []byte) {
	switch {
	case prev.takes(item):
		prev.insert(prev.len(), item)
	case next.takes(item):
		next.insert(0, item)
	default:
		items := 1
		if (prev == nil) != (next == nil) { // a list that grows at an end is likely to fill another chunk like the last one
			items = max(1, min(cmp.Or(prev, next).len(), chunkBytes/cost(len(item))))
		}
		c := &chunk{page: newPage(items * cost(len(item)))}
		c.insert(0, item)
		l.link(prev, c, next)
	}
}

// delete removes item i and returns it.
func (l *chunks) delete(i int) []byte {
	c, at := l.find(i)
	item := c.item(at)
	c.edit().delete(at)
	l.lost(c, item, 1)
	return item
}

// lost notes that n copies of an item were deleted from a chunk. A chunk that is empty leaves the list, but keeps its own links.
func (l *chunks) lost(c *chunk, item []byte, n int) {
	l.len -= n
	l.packed -= n * listpack.Size(item)
	if c.len() == 0 {
		l.join(c.prev, c.next)
	}
}

// remove deletes up to most items that equal item, nearest to one end first, and returns how many.
func (l *chunks) remove(item []byte, most int, fromTail bool) (removed int) {
	c := l.head
	if fromTail {
		c = l.tail
	}
	for c != nil && removed < most {
		n := c.edit().remove(item, most-removed, fromTail)
		l.lost(c, item, n)
		removed += n
		if fromTail {
			c = c.prev
		} else {
			c = c.next
		}
	}
	return removed
}

// walk yields n items with their indexes, starting at item i. The step is 1 or -1.
func (l *chunks) walk(i, n, step int, yield func(int, []byte) bool) {
	if n == 0 {
		return
	}
	c, at := l.find(i)
	for ; n > 0; n, i, at = n-1, i+step, at+step {
		if at < 0 {
			c, at = c.prev, c.prev.len()-1
		} else if at == c.len() {
			c, at = c.next, 0
		}
		if !yield(i, c.item(at)) {
			return
		}
	}
}

// clone returns a copy that shares the pages of l until either list changes them.
func (l *chunks) clone() *chunks {
	out := &chunks{len: l.len, packed: l.packed}
	for c := l.head; c != nil; c = c.next {
		c.shared = true
		out.link(out.tail, &chunk{page: c.page, shared: true}, nil)
	}
	return out
}
