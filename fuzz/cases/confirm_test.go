package cases

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A wait that only the oracle satisfies is a difference if the state lasts, but not if it ends by itself.
func TestTransientStatesAreFiltered(t *testing.T) {
	redis := oracletest.Redis(t)
	e := &Engine{env: campaign.Env{Oracle: redis, Target: faketest.New(nil)}}
	for set, want := range map[string]outcome{"SET k v": confirmed, "SET k v PX 250": transient} {
		c, err := scenario.Parse("x.case", []byte("node a cluster-enabled=no\n----\n\na "+set+"\n----\n\nwait a within=1s\nGET k\n----\n\"v\"\n"))
		if err != nil {
			t.Fatal(err)
		}
		c.Loose = true
		cfg := e.patient(1)
		cfg.Target = redis
		res := runner.Run(t.Context(), c, cfg)
		if got := e.lastsOnOracle(t.Context(), c, 1, res); got != want {
			t.Errorf("%s: outcome %d, want %d (%s %s)", set, got, want, res.Verdict, res.Cause)
		}
	}
}
