//go:build slow

package bus

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/test/fuzztest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A known hang comes with the reference's result, because a short turn has no time for a second run.
func TestKnownHangIsTriedOnBothBuilds(t *testing.T) {
	cases, err := fuzztest.Quirks(t).Cases()
	if err != nil {
		t.Fatal(err)
	}
	hang := cases[slices.IndexFunc(cases, func(c *scenario.Case) bool { return c.Header.RedisBug.Name == "own-master" })]
	env := campaign.Env{Oracle: oracletest.Redis(t), Target: fuzztest.Configured(oracletest.Redis(t)), OnlyNew: true, Quirks: fuzztest.Quirks(t)}
	e := openEngine(t, env, 1)
	c := e.tryKnownBug(t.Context(), hang, e.aloneConfig()).candidate
	if c == nil || c.Asked == nil {
		t.Fatalf("the candidate is %+v", c)
	}
	if c.Kind != triage.TargetHang || !c.Asked.OnBoth {
		t.Errorf("%s, with %+v", c.Kind, c.Asked)
	}
	e.env.Oracle = oracletest.Bundled(t)
	if asked := e.hangOfReference(t.Context(), hang); asked != nil {
		t.Errorf("a reference without the bug gives %+v", asked)
	}
}
