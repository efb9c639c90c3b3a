package store

import (
	"math"

	"github.com/slotdiff/slotdiff/node/listpack"
)

// Nodes calls each for every quicklist node that a list would have if its items had been pushed to the tail one by one. A node is a listpack
// or, if it is plain, a single large item. It must not be retained: listpacks are built in buf, which is returned for the next call. Mirrors
// quicklist.c:quicklistPushTail.
func (o *Object) Nodes(l *Limits, buf []byte, each func(node []byte, plain bool)) []byte {
	n := nodeWriter{each: each, node: listpack.Reopen(buf)}
	n.mostBytes, n.mostItems = l.list()
	n.plainSize = int64(n.mostBytes) + 1
	if l.PlainItem > 0 {
		n.plainSize = l.PlainItem
	}
	if o.EncodingName(l) == "listpack" {
		n.mostBytes, n.mostItems, n.plainSize = math.MaxInt, math.MaxInt, math.MaxInt64
	}
	if o.isSmall() {
		n.write(o.page())
	} else {
		for c := o.body.list.head; c != nil; c = c.next {
			n.write(c.page)
		}
	}
	return n.end(n.node)
}

// nodeWriter packs items into quicklist nodes.
type nodeWriter struct {
	mostBytes, mostItems int   // the limits of a listpack
	plainSize            int64 // the size from which an item is a plain node
	each                 func(node []byte, plain bool)

	node  []byte // the open listpack
	items int    // the number of its elements
}

// itemOverhead is what Redis assumes that an item adds to a listpack beyond its own bytes (SIZE_ESTIMATE_OVERHEAD).
const itemOverhead = 8

func (n *nodeWriter) write(p page) {
	node := n.node
	for i := range p.len() {
		item := p.item(i)
		if int64(len(item)) >= n.plainSize {
			node = n.end(node)
			n.each(item, true)
			continue
		}
		if closedSize := len(node) + 1; closedSize+len(item)+itemOverhead > n.mostBytes || n.items == n.mostItems {
			node = n.end(node)
		}
		node = listpack.Append(node, item)
		n.items++
	}
	n.node = node
}

// end passes on a listpack unless it is empty, and returns a new one.
func (n *nodeWriter) end(node []byte) []byte {
	if n.items > 0 {
		node = listpack.Close(node, n.items)
		n.each(node, false)
	}
	n.items = 0
	return listpack.Reopen(node)
}
