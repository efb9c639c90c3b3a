package store

import (
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

// A slot that is cleared is empty at once, and a snapshot of it still has what was there; other slots are not copied for it.
func TestClearSlotUnderASnapshot(t *testing.T) {
	db := New()
	put := func(key string, expire int64) {
		db.Put([]byte(key), &Object{Str: []byte("v")}, expire)
	}
	for i := range 100 {
		put(fmt.Sprintf("{a}%d", i), int64(i%2)*1000)
		put(fmt.Sprintf("{b}%d", i), 0)
	}
	a, b := slot.Of([]byte("{a}")), slot.Of([]byte("{b}"))
	var of slot.Set
	of.Add(a)
	if n := db.ExpiresInSlot(a); n != 50 {
		t.Errorf("%d keys of the slot expire", n)
	}
	s := db.SnapshotOf(&of)
	before := db.Held("{b}1")
	db.Change([]byte("{b}1"))
	if db.Held("{b}1") != before {
		t.Error("a key was copied that no snapshot has")
	}
	if n := db.ClearSlot(a); n != 100 || db.Len() != 100 || db.CountInSlot(a) != 0 || db.Expires() != 0 {
		t.Errorf("%d cleared, %d left, %d expire", n, db.Len(), db.Expires())
	}
	put("{a}new", 0)
	if n, keys := s.Next(); n != a || len(keys) != 100 {
		t.Errorf("the snapshot has %d keys of slot %d", len(keys), n)
	}
	if _, keys := s.Next(); keys != nil {
		t.Error("the snapshot has keys of another slot")
	}
	s.Close()
	if n := db.ClearSlot(b); n != 100 || db.ClearSlot(b) != 0 {
		t.Errorf("%d cleared", n)
	}
}

// A table that was sized for its keys never grows while they are added, and an absurd hint costs little.
func TestAwait(t *testing.T) {
	for _, n := range []int{1, 3, 1000} {
		db := New()
		db.Await(slot.Of([]byte("{a}")), n)
		first := 0
		for i := range n {
			db.Put(fmt.Appendf(nil, "{a}%d", i), &Object{Kind: String}, 0)
			if size := db.slots[slot.Of([]byte("{a}"))].buckets.len(); i == 0 {
				first = size
			} else if size != first {
				t.Fatalf("%d keys: the table grows from %d to %d", n, first, size)
			}
		}
	}
	db := New()
	for _, n := range []int{-1, 0, 1 << 62} {
		db.Await(0, n)
	}
	if db.sizeHint.keys > maxReserve {
		t.Errorf("%d keys are awaited", db.sizeHint.keys)
	}
}
