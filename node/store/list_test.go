package store

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// A list behaves like a plain slice and knows its size, wherever it keeps its items.
func TestListEdits(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	o := New().NewList()
	var want [][]byte
	for step := range 20_000 {
		item, n := bytes.Repeat([]byte{'x'}, r.IntN(8)), len(want)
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
		case op < 99:
			most, fromTail := 1+r.IntN(3), op%2 == 0
			want = without(want, item, most, fromTail)
			if got := o.Remove(item, most, fromTail); got != n-len(want) {
				t.Fatalf("step %d: removed %d, want %d", step, got, n-len(want))
			}
		default:
			head := r.IntN(n)
			tail := r.IntN(n - head)
			o.Trim(head, tail)
			want = want[head : n-tail]
		}
		o.Shrunk()
		if !slices.EqualFunc(o.Items, want, bytes.Equal) {
			t.Fatalf("step %d: %q, want %q", step, o.Items, want)
		}
		if got, size := o.packedSize(), NewItems(want).packedSize(); got != size {
			t.Fatalf("step %d: %d bytes, want %d", step, got, size)
		}
		if room := len(o.row.room); room > 8*(len(want)+2) {
			t.Fatalf("step %d: %d items keep room for %d", step, len(want), room)
		}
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
