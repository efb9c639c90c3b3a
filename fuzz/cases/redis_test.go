//go:build slow

package cases_test

import (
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
