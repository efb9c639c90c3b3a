//go:build slow

package swarmtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestSecondVoteIsFound(t *testing.T) {
	t.Parallel()
	failover := parse(t, "nodes master replica\nclock virtual seed 1\nreplica/c1 do CLUSTER FAILOVER\nsleep 1000\n")
	for d, want := range map[oracle.Driver]int{oracletest.Redis(t): 0, redisPreloading(t, "testdata/twice.c"): 1} {
		res, err := virtualPool(t, d).Run(t.Context(), failover, drive.Options{})
		if err != nil || len(res.Violations) != want || want > 0 && res.Of(record.Votes) == nil {
			t.Errorf("want %d violations of votes; got %v, %v", want, res.Violations, err)
		}
	}
}
