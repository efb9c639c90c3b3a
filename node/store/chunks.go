package store

import (
	"bytes"
	"cmp"
	"slices"
)

const (
	chunkItems = 256  // the most items in a chunk
	chunkBytes = 8192 // the most bytes in a chunk that has several items
)

// chunks holds a long list as a doubly linked list of chunks. It has no pointer per item, so the garbage collector has little to scan,
// and growing never copies more than one chunk. No chunk in the list is empty.
type chunks struct {
	head, tail *chunk
	len        int
}

// chunk is a run of consecutive items.
type chunk struct {
	prev, next *chunk
	// data is append-only, so items stay valid for callers and forks after they are removed.
	// If it is longer than chunkBytes, all of it is the chunk's only item.
	data  []byte
	spans []extent // in list order
}

// extent locates an item in its chunk's data.
type extent struct{ from, to uint16 }

func (c *chunk) item(i int) []byte {
	if len(c.data) > chunkBytes {
		return slices.Clip(c.data)
	}
	s := c.spans[i]
	return c.data[s.from:s.to:s.to]
}

// compact drops the bytes of removed items if they are more than half of the data.
func (c *chunk) compact() {
	live := 0
	for i := range c.spans {
		live += len(c.item(i))
	}
	if 2*live >= len(c.data) {
		return
	}
	data := make([]byte, 0, live)
	for i := range c.spans {
		from := len(data)
		data = append(data, c.item(i)...)
		c.spans[i] = extent{uint16(from), uint16(len(data))}
	}
	c.data, c.spans = data, slices.Clone(c.spans)
}

// makeRoom reports whether the chunk, which may be nil, can take an item of the given size.
func (c *chunk) makeRoom(size int) bool {
	if c == nil || len(c.spans) == chunkItems {
		return false
	}
	if len(c.data)+size > min(cap(c.data), chunkBytes) {
		c.compact()
	}
	return len(c.data)+size <= chunkBytes
}

func (c *chunk) insert(i int, item []byte) {
	from := len(c.data)
	c.data = append(c.data, item...)
	c.spans = append(c.spans, extent{})
	copy(c.spans[i+1:], c.spans[i:])
	c.spans[i] = extent{uint16(from), uint16(len(c.data))}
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
		for ; i >= len(c.spans); c = c.next {
			i -= len(c.spans)
		}
		return c, i
	}
	c, back := l.tail, l.len-i
	for ; back > len(c.spans); c = c.prev {
		back -= len(c.spans)
	}
	return c, len(c.spans) - back
}

// insert adds a copy of item before item i.
func (l *chunks) insert(i int, item []byte) {
	if i == l.len {
		l.insertBetween(l.tail, nil, item)
	} else if c, at := l.find(i); at == 0 {
		l.insertBetween(c.prev, c, item)
	} else if c.makeRoom(len(item)) {
		c.insert(at, item)
	} else {
		l.link(c, &chunk{data: slices.Clip(c.data), spans: slices.Clone(c.spans[at:])}, c.next)
		c.spans = c.spans[:at]
		c.compact()
		c.next.compact()
		l.insertBetween(c, c.next, item)
	}
	l.len++
}

func (l *chunks) insertBetween(prev, next *chunk, item []byte) {
	switch {
	case prev.makeRoom(len(item)):
		prev.insert(len(prev.spans), item)
	case next.makeRoom(len(item)):
		next.insert(0, item)
	default:
		items := 1
		if (prev == nil) != (next == nil) { // a list that grows at an end is likely to fill another chunk like the last one
			items = max(1, min(len(cmp.Or(prev, next).spans), chunkBytes/max(len(item), 1)))
		}
		c := &chunk{data: make([]byte, 0, items*len(item)), spans: make([]extent, 0, items)}
		c.insert(0, item)
		l.link(prev, c, next)
	}
}

// delete removes item i and returns it.
func (l *chunks) delete(i int) []byte {
	c, at := l.find(i)
	item := c.item(at)
	l.deleteIn(c, at)
	return item
}

// deleteIn removes an item of a chunk. A chunk that becomes empty leaves the list, but keeps its own links.
func (l *chunks) deleteIn(c *chunk, at int) {
	c.spans = slices.Delete(c.spans, at, at+1)
	l.len--
	if len(c.spans) == 0 {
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
		n := len(c.spans)
		for kept := 0; kept < len(c.spans) && removed < most; {
			at := kept
			if fromTail {
				at = len(c.spans) - 1 - kept
			}
			if bytes.Equal(c.item(at), item) {
				l.deleteIn(c, at)
				removed++
			} else {
				kept++
			}
		}
		if len(c.spans) < n {
			c.compact()
		}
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
			c, at = c.prev, len(c.prev.spans)-1
		} else if at == len(c.spans) {
			c, at = c.next, 0
		}
		if !yield(i, c.item(at)) {
			return
		}
	}
}

// fork returns an independent list that shares the bytes of the items. It only reads l.
func (l *chunks) fork() *chunks {
	if l == nil {
		return nil
	}
	f := &chunks{len: l.len}
	for c := l.head; c != nil; c = c.next {
		f.link(f.tail, &chunk{data: slices.Clip(c.data), spans: slices.Clone(c.spans)}, nil)
	}
	return f
}
