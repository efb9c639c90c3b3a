package evidence_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestEntries(t *testing.T) {
	for _, tc := range []struct {
		what            string
		keys            []string // each in a case of its own
		young, releases int
	}{
		{"no redirect", []string{"GET: bulk, not -MOVED", "SET: +OK, not -MOVED"}, 1, 2},
		{"another redirect", []string{"MGET: -CLUSTERDOWN, not -TRYAGAIN", "DEL: -CLUSTERDOWN, not -TRYAGAIN"}, 1, 1},
		{"one packet after two events", []string{"recv PONG: line, not nothing after PING", "recv PONG: line, not nothing after EXEC"}, 1, 1},
		{"two places in a stream", []string{"recv: bulk of another value after PSYNC", "recv: bulk of another value after PSYNC"}, 2, 2},
		{"two fields", []string{"INFO: role", "INFO: blocked_clients"}, 2, 2},
		{"two counts of keys", slices.Repeat([]string{"DBSIZE: integer of another value"}, 2), 1, 2},
		{"every count of keys", slices.Repeat([]string{"DBSIZE: integer of another value"}, 20), 1, 1},
		{"the shards", []string{"snapshot: shard", "snapshot: shard-order", "snapshot: keys"}, 2, 2},
	} {
		for product, want := range map[string]int{"young": tc.young, "redis": tc.releases} {
			s := evidence.Summary{Live: true, Oracle: &oracle.Identity{Product: "redis"}, Target: &oracle.Identity{Product: product}}
			for i, key := range tc.keys {
				name, key := fmt.Sprint("x/", i), "divergence "+key
				s.Cases = append(s.Cases, evidence.CaseEntry{Case: name, Causes: []string{key}})
				s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: key, Case: name}})
			}
			if got := s.Entries(func(evidence.Hit) bool { return true }); len(got) != want {
				t.Errorf("%s, %s: %d entries, want %d", tc.what, product, len(got), want)
			}
		}
	}
}

// The fields of one packet are one entry if a single step shows them all, and only then.
func TestFieldsOfOnePacket(t *testing.T) {
	for secondLine, want := range map[int]int{7: 1, 9: 2} {
		keys := []string{"divergence recv PONG: configEpoch after UPDATE", "divergence recv PONG: flags after UPDATE"}
		s := evidence.Summary{Cases: []evidence.CaseEntry{{Case: "x/y", Causes: keys}}}
		for i, line := range []int{7, secondLine} {
			s.Causes = append(s.Causes, evidence.CauseEntry{Cause: keys[i], Case: "x/y", Line: line})
		}
		if got := s.Entries(func(evidence.Hit) bool { return true }); len(got) != want {
			t.Errorf("with the second on line %d: %d entries, want %d", secondLine, len(got), want)
		}
	}
}
