package twin

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// Every case that Redis does not survive is detected before it runs.
func TestFindings(t *testing.T) {
	all := casetest.Load(t, os.DirFS("../../../fixtures/findings"))
	if len(all) < 49 {
		t.Errorf("%d cases", len(all))
	}
	for _, c := range all {
		if name := Judge(c); name == "" || name == PortZero || name == NoAddress {
			t.Errorf("%s: %q", c.Name(), name)
		}
	}
}

// In these cases the node's master becomes a replica, which is the input of replica-of-a-replica.
var chainsReplicas = []string{
	"promotion/grandmaster_is_followed", "promotion/new_master_is_announced", "promotion/whom_a_replica_follows",
	"replica_migration/sub_replica_moves_to_the_top_master",
}

// Only the cases about inputs that break Redis, or in which the node avoids a bug, are held back.
func TestSuite(t *testing.T) {
	longtest.Slow(t)
	all := slices.DeleteFunc(casetest.Load(t, cases.FS), packetmatrix.IsSheet) // inject_test.go judges each of their packets
	began := time.Now()
	for _, c := range all {
		held := c.Header.Scenario == "FR-P2C-007-E012" || slices.Contains(chainsReplicas, c.Name())
		held = held || c.Name() == "failover/election_votes_before_the_request" // it shows late-vote-counts
		if name := Judge(c); (name != "") != held {
			t.Errorf("%s: %q", c.Name(), name)
		}
	}
	t.Logf("%d cases in %s", len(all), time.Since(began))
}
