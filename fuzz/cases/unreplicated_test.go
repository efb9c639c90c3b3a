package cases

import (
	"maps"
	"os"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestWritesThatAReplicaMissesAreHeldBack(t *testing.T) {
	held := func(reference oracle.Identity, mutants ...*scenario.Case) map[string]uint64 {
		ch := holdUnreplicated([]*caserun.Chain{{Mutants: mutants}}, bugs.Detect(reference))[0]
		if len(ch.Mutants)+len(ch.Held.Held) != len(mutants) {
			t.Errorf("of %d mutants, %d are left and %v held back", len(mutants), len(ch.Mutants), ch.Held.Held)
		}
		return ch.Held.Held
	}
	load := func() []*scenario.Case { return casetest.Load(t, os.DirFS("../../fixtures/unreplicated")) }
	want := map[string]uint64{
		"redelivery-is-not-replicated": 1, "acked-trim-is-not-replicated": 1, "delref-is-not-replicated": 1, "failed-bitfield-is-not-replicated": 1,
		"sort-ties-differ-on-a-replica": 1,
	}
	if got := held(oracle.RecordedRelease(), load()...); !maps.Equal(got, want) {
		t.Errorf("held back: %v, want %v", got, want)
	}
	if got := held(oracle.ParseShort("slotnode 8.6.3"), load()...); len(got) > 0 {
		t.Errorf("held back from a reference without the bugs: %v", got)
	}
	alone := casetest.Parse(t, "x.case", casetest.PacketHeader+"\nnode a\n----\n\na XREADGROUP GROUP g c STREAMS k 0\n----\n")
	if got := held(oracle.RecordedRelease(), alone); len(got) > 0 {
		t.Errorf("held back without a replica: %v", got)
	}
}
