package references_test

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/oracle/references"
)

func TestSeriesAreComparedAsNumbers(t *testing.T) {
	if references.CompareSeries(references.Reference{Version: "8.8.1"}, references.Reference{Version: "8.10.0"}) >= 0 {
		t.Error("8.8 does not precede 8.10")
	}
}

// provision.Pin takes the last row that matches, so "redis@8" means the newest 8.x only if the rows are in order.
func TestEachProductIsTogetherAndInOrder(t *testing.T) {
	products := references.Products()
	if len(slices.Compact(slices.Sorted(slices.Values(products)))) != len(products) {
		t.Errorf("the rows of a product are apart: %v", products)
	}
	all := references.All()
	for i, r := range all[1:] {
		if before := all[i]; before.Product == r.Product && references.CompareSeries(before, r) >= 0 {
			t.Errorf("%s comes after %s", r.Name(), before.Name())
		}
	}
}
