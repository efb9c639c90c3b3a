package cmdgen

import (
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

// Most commands of a focused stream name one of three keys, and it never flushes them.
func TestFocus(t *testing.T) {
	focused := 0
	for seed := range uint64(12) {
		g := NewGenerator(seed, TopologyOf("b", "f"), testNodes, nil, 64)
		if g.Focus(); g.f.home == nil {
			continue
		}
		focused++
		ops, uses := g.Ops(2000), map[string]int{}
		for _, op := range ops {
			if op.Is("FLUSHALL") || op.Is("FLUSHDB") {
				t.Errorf("seed %d flushes", seed)
			}
			for _, word := range op.Argv {
				uses[string(word)]++
			}
		}
		sum := 0
		for _, key := range g.f.home.Keys[g.f.focus] {
			if sum += uses[string(key)]; slot.Of(key) != g.f.home.Slot {
				t.Errorf("seed %d: %s is in another slot", seed, key)
			}
		}
		if sum < len(ops)*2/3 {
			t.Errorf("seed %d: its keys are named %d times in %d commands", seed, sum, len(ops))
		}
	}
	if focused < 8 {
		t.Errorf("only %d of 12 streams are focused", focused)
	}
}
