package bus

import (
	"bytes"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// The released types lose nothing of an episode.
func TestReleasedEpisode(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		got, want := Generate(seed, seed == 0, nil), busgen.Generate(seed, seed == 0, nil)
		if got.Digest() != want.Digest() || got.Packets() != want.Packets() {
			t.Errorf("seed %d: the ops differ", seed)
		}
		if !bytes.Equal(scenario.Format(Case(got, nil)), scenario.Format(caseOf(want, nil, nil, &gaps{}))) {
			t.Errorf("seed %d: the cases differ", seed)
		}
		for i := range got.Ops {
			if g, w := &got.Ops[i], &want.Ops[i]; g.Tag() != w.Tag() || g.Link.String() != w.Link.String() {
				t.Fatalf("seed %d, op %d: %s on %s, want %s on %s", seed, i, g.Tag(), g.Link, w.Tag(), w.Link)
			}
		}
	}
}
