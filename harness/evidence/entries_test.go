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
