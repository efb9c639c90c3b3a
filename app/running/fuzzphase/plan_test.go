package fuzzphase

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
)

// Each run of a chain does only what the earlier ones have left, under a name of its own, even while one episode never gets its verdict.
func TestTheRestLeavesOutEveryFinishedEpisode(t *testing.T) {
	earlier, prefixes := &overview.Episodes{End: 8, Later: []uint64{1, 2, 5}}, []string{overview.SwarmResults}
	for _, run := range []struct{ todo, finishes []uint64 }{
		{todo: []uint64{0, 3, 4, 6, 7}, finishes: []uint64{3, 7}},
		{todo: []uint64{0, 4, 6}, finishes: []uint64{0}},
		{todo: []uint64{4, 6}, finishes: []uint64{4, 6}},
	} {
		plans := Plans{Swarm: Plan{fuzzer: swarmFuzzer, Episodes: 8}}
		plans.Resume(&evidence.Summary{Episodes: earlier})
		p := plans.Swarm
		var todo []uint64
		for i := range p.Share() {
			todo = append(todo, p.numberAt(i))
		}
		if !slices.Equal(todo, run.todo) || slices.Contains(prefixes, p.prefix()) {
			t.Fatalf("after %+v: episodes %v as %q, want %v under none of %q", earlier, todo, p.prefix(), run.todo, prefixes)
		}
		earlier, prefixes = p.Planned(), append(prefixes, p.prefix())
		for _, n := range run.finishes {
			earlier.Finish(n)
		}
		if earlier.Finished() != len(run.finishes) {
			t.Errorf("%+v has finished %d, want %d", earlier, earlier.Finished(), len(run.finishes))
		}
	}
	if left := earlier.Shortfall(); left != "" {
		t.Error(left)
	}
}
