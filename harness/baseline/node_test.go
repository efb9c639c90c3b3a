package baseline

import (
	"strings"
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

func TestRowAcceptsOnlyItsCauseInItsPlaces(t *testing.T) {
	const cause, redis, node = "divergence STRLEN: integer of another value", "redis 8.6.3", "slotnode 8.6.3"
	for _, tc := range []struct {
		reference, target, cause, input string
		accepted                        bool
	}{
		{redis, node, cause, "extra/read", true},
		{redis, node, cause, "a", false},
		{redis, node, "divergence GET: nil, not bulk", "extra/read", false},
		{redis, redis, cause, "extra/read", false},
		{node, node, cause, "extra/read", false},
	} {
		b, err := Load(nil, false)
		if err != nil {
			t.Fatal(err)
		}
		b.Against(oracle.ParseShort(tc.reference))
		b.BindForFuzzing(oracle.ParseShort(tc.target))
		reason, _ := b.AcceptHit(Hit{Cause: tc.cause, Case: Fuzzing, Input: tc.input})
		if strings.Contains(reason, "failed-bitfield-is-not-replicated") != tc.accepted {
			t.Errorf("%+v: the reason is %q", tc, reason)
		}
	}
}
