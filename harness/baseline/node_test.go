package baseline

import (
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
)

func TestEntriesOfTheNodeAreStaleOnlyAgainstTheRecordedRelease(t *testing.T) {
	for reference, want := range map[string]int{oracle.RecordedRelease().Short(): 1, "redis 8.8.1": 0, "slotnode 8.6.3": 0} {
		b, err := Load(nil, false)
		if err != nil {
			t.Fatal(err)
		}
		b.Bind(oracle.ParseShort("slotnode 8.6.3"), "strict")
		b.Against(oracle.ParseShort(reference))
		b.Ran("repl/streams_reach_a_replica@oracle=b", true)
		if got := b.StaleOfNode(false); len(got) != want {
			t.Errorf("against %s: %q, want %d entries", reference, got, want)
		}
	}
}
