package contracttest

import (
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The node has no unit tests for what a case records, so the cases outside the contract's rows run here too. The main job of .ci/run compares
// them as well, except for those with long waits, so only the long tests have them all.
func TestCasesBeyondTheContract(t *testing.T) {
	const longWait = 10 * time.Second // less than any that the main job leaves out
	longtest.Slow(t)
	t.Parallel()
	list := slices.DeleteFunc(scenario.MixesListed.Of(casetest.Load(t, cases.FS)), func(c *scenario.Case) bool {
		ofRow := func(r contract.Row) bool { return r.Scenario == contract.Short(c.Header.Scenario) }
		leftToMainJob := !longtest.Enabled() && suite.Waits(c) < longWait
		return c.Mix != nil || leftToMainJob || slices.ContainsFunc(contract.Rows(), ofRow)
	})
	rules, err := gate.New(gate.Options{Mode: string(strict), Retries: gate.DefaultRetries})
	if err != nil {
		t.Fatal(err)
	}
	passed := 0
	rules.On(oracletest.Bundled(t)).Run(t.Context(), list, gate.Run{Seed: *seed, Finished: func(r *verdict.Result) {
		if entry := evidence.Entry(r, "slotdiff replay --oracle recorded "+r.Case, nil); entry.Bad() {
			t.Errorf("%s\n%s", r.Case, evidence.DiffText(&entry))
		} else if r.Verdict == verdict.Pass {
			passed++
		}
	}})
	if passed == 0 || passed < len(list)*9/10 {
		t.Errorf("only %d of %d cases passed", passed, len(list))
	}
}
