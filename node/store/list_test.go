package store

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/node/listpack"
)

// A list behaves like a plain slice and knows its size, wherever it keeps its items.
func TestListEdits(t *testing.T) {
	longtest.Slow(t)
	t.Run("small items", func(t *testing.T) { editList(t, 0, 1, 2, 3) })
	t.Run("medium items", func(t *testing.T) { editList(t, 0, 30, 100, 1000) })
	t.Run("large items", func(t *testing.T) { editList(t, 0, 1, chunkBytes, chunkBytes+1, 1<<16) })
}

func editList(t *testing.T, sizes ...int) {
	r := rand.New(rand.NewPCG(1, 1))
	db := New()
	o, other := db.NewList(), db.NewList()
	var want, wantOther [][]byte
	for step := range 10_000 {
		item, n := bytes.Repeat([]byte{byte('a' + r.IntN(3))}, sizes[r.IntN(len(sizes))]), len(want)
		switch op := r.IntN(100); {
		case op < 25 || n == 0:
			o.PushHead(item)
			want = slices.Insert(want, 0, item)
		case op < 50:
			o.PushTail(item)
			want = append(want, item)
		case op < 70:
			i := r.IntN(n + 1)
			o.Insert(i, item)
			want = slices.Insert(want, i, item)
		case op < 80:
			i := r.IntN(n)
			o.Replace(i, item)
			want[i] = item
		case op < 95:
			most, fromTail := 1+r.IntN(3), op%2 == 0
			want = without(want, item, most, fromTail)
			if got := o.Remove(item, most, fromTail); got != n-len(want) {
				t.Fatalf("step %d: removed %d, want %d", step, got, n-len(want))
			}
		case op < 96:
			other, wantOther = o.Clone(), slices.Clone(want)
		case op < 99:
			o, want, other, wantOther = other, wantOther, o, want
		case n > 3*chunkItems || o.packedSize() > 1<<20:
			head := r.IntN(n)
			tail := max(n-head-r.IntN(longList), 0)
			o.Trim(head, tail)
			want = want[head : n-tail]
		}
		o.Shrunk()
		if got := o.Slice(0, o.Len()); !slices.EqualFunc(got, want, bytes.Equal) {
			t.Fatalf("step %d: %.4q, want %.4q", step, got, want)
		}
		for i, it := range o.Walk(len(want)-1, len(want), -1) {
			if !bytes.Equal(it, want[i]) {
				t.Fatalf("step %d: walking backwards, item %d is %.4q, want %.4q", step, i, it, want[i])
			}
		}
		size := packedHead
		for _, it := range want {
			size += listpack.Size(it)
		}
		if got := o.packedSize(); got != size {
			t.Fatalf("step %d: %d bytes, want %d", step, got, size)
		}
	}
}

// Overwriting items leaves garbage in their chunks, and splits them. Neither may grow without bound.
func TestChunksStayCompact(t *testing.T) {
	const items, size = 2000, 40
	r := rand.New(rand.NewPCG(1, 1))
	db := New()
	o, item := db.NewList(), make([]byte, size)
	for range items {
		o.PushTail(item)
	}
	for range 100 * items {
		o.Replace(r.IntN(items), item)
	}
	held := 0
	for c := o.body.list.head; c != nil; c = c.next {
		held += len(c.page)
	}
	if held > 3*items*size {
		t.Errorf("%d bytes of items hold %d", items*size, held)
	}
}

func without(items [][]byte, item []byte, most int, fromTail bool) [][]byte {
	if fromTail {
		slices.Reverse(items)
	}
	items = slices.DeleteFunc(items, func(it []byte) bool {
		if !bytes.Equal(it, item) {
			return false
		}
		most--
		return most >= 0
	})
	if fromTail {
		slices.Reverse(items)
	}
	return items
}
