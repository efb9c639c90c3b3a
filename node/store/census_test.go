package store

import (
	"math"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

func TestExpiryCensus(t *testing.T) {
	const now = 1_800_000_000_000
	db := New()
	check := func(when string, wantMean int64, wantOverdue int) {
		t.Helper()
		if mean, overdue := db.Expiry(now); mean != wantMean || overdue != wantOverdue {
			t.Errorf("%s: mean %d with %d overdue, want %d with %d", when, mean, overdue, wantMean, wantOverdue)
		}
		if *db.Sizes() != *db.CountSizes() {
			t.Errorf("%s: the histograms are not those of the keys", when)
		}
	}
	db.SetString([]byte("forever"), []byte("v"), 0)
	check("no expiry", 0, 0)
	db.SetString([]byte("a"), []byte("v"), now+1000)
	db.SetString([]byte("b"), []byte("long"), now+3000)
	db.SetString([]byte("overdue"), []byte("v"), 5)
	check("three", 2000, 1)
	db.SetString([]byte("b"), []byte("v"), now+5000)
	check("overwritten", 3000, 1)
	db.ClearSlot(slot.Of([]byte("a")))
	check("slot cleared", 5000, 1)
	db.Flush()
	check("flushed", 0, 0)
	for _, key := range []string{"a", "b", "c"} {
		db.SetString([]byte(key), nil, math.MaxInt64)
	}
	check("largest", math.MaxInt64-now, 0)
}
