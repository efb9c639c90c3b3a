package cases_test

import (
	"regexp"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Mutants of a small case show no difference between live Redis and the bundled node.
func TestMutantsOnRedis(t *testing.T) {
	t.Parallel()
	e := engine(t, gets, 8, campaign.Env{Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t)})
	stats, found, err := campaign.Collect(t.Context(), e, 1, nil)
	if err != nil || stats.Cases == 0 || stats.Commands == 0 || len(found) > 0 {
		t.Errorf("%d cases, %d commands, found %+v, %v", stats.Cases, stats.Commands, found, err)
	}
}

// A sweep finds only that the node has no vector sets, and both servers take all its settings.
func TestSweepOnRedis(t *testing.T) {
	t.Parallel()
	found, refused := sweep(t, oracletest.Redis(t), oracletest.Bundled(t))
	if len(found) == 0 || len(refused) > 0 {
		t.Errorf("%d candidates; left out %q", len(found), refused)
	}
	vectorSets := regexp.MustCompile(`^divergence V[A-Z]+: -ERR unknown command$`)
	for _, c := range found {
		if !vectorSets.MatchString(c.Key) {
			t.Errorf("%s in %q", c.Key, c.Case.Comments)
		}
	}
}
