package cases

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A wait that only the oracle satisfies is a difference if the state lasts, but not if the next poll no longer sees it.
func TestTransientStatesAreFiltered(t *testing.T) {
	redis := oracletest.Redis(t)
	e := &Engine{env: campaign.Env{Oracle: redis, Target: faketest.New(nil)}}
	for query, want := range map[string]outcome{"INCRBY k 0": confirmed, "INCRBY k 1": transient} {
		const setup = "node a cluster-enabled=no\n----\n\nwait a within=5s\n"
		c := casetest.Parse(t, "x.case", setup+query+"\n----\n:"+query[len(query)-1:]+"\n")
		c.Loose = true
		cfg := e.patient(1)
		cfg.Target = redis
		res := runner.Run(t.Context(), c, cfg)
		if got := e.lastsOnOracle(t.Context(), c, 1, res); got != want {
			t.Errorf("%s: outcome %d, want %d (%s %s)", query, got, want, res.Verdict, res.Cause)
		}
	}
}
