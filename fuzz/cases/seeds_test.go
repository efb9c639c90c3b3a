package cases

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// A node exits by design when it cannot save, which a mutant would report as a crash.
func TestCaseWithAFullDiskIsNoSeed(t *testing.T) {
	c, err := scenario.LoadFile("../../cases/deferred/unsaved_change_is_not_acknowledged" + scenario.Ext)
	if err != nil {
		t.Fatal(err)
	}
	if usable(c) {
		t.Error("it is a seed")
	}
}
