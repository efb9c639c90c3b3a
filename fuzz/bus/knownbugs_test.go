//go:build slow

package bus

import (
	"context"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

func knownBug(t *testing.T, name string) *scenario.Case {
	t.Helper()
	cases, err := fuzztest.Quirks(t).Cases()
	if err != nil {
		t.Fatal(err)
	}
	return cases[slices.IndexFunc(cases, func(c *scenario.Case) bool { return c.Header.RedisBug.Name == name })]
}

func twoBuilds(t *testing.T, reference, target oracle.Driver) *Engine {
	t.Helper()
	return openEngine(t, campaign.Env{Oracle: reference, Target: fuzztest.Configured(target), ReferenceKind: refkind.OtherBuild, Quirks: fuzztest.Quirks(t)}, 2)
}

// A known bug comes with the reference's result, because a short campaign has no time for a second run.
func TestKnownBugIsInheritedOnlyIfBothBuildsShowIt(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	redis, node := oracletest.Redis(t), oracletest.Bundled(t)
	for name, kind := range map[string]cause.Kind{"own-master": causekey.TargetHang, "wide-extension": causekey.TargetCrash, "hostname-control": cause.Invariant} {
		for build, reference := range map[string]oracle.Driver{"with the bug": redis, "without it": node} {
			t.Run(name+" and a reference "+build, func(t *testing.T) {
				t.Parallel()
				c := twoBuilds(t, reference, redis).tryKnownBug(t.Context(), knownBug(t, name)).candidate
				if want := reference == redis; c == nil || c.Kind != kind || c.Asked.IsInherited() != want {
					t.Errorf("want a %s that is inherited: %t, got %+v", kind, want, c)
				}
			})
		}
	}
}

func TestKnownCrashGetsItsVerdictAfterTheSearchHasEnded(t *testing.T) {
	t.Parallel()
	search, end := context.WithCancel(campaign.WithOvertime(t.Context()))
	redis := oracletest.Redis(t)
	e := twoBuilds(t, redis, redis)
	e.env.Target = fuzztest.BeforeStart(e.env.Target, func(context.Context, int) { end() })
	if c := e.tryKnownBug(search, knownBug(t, "wide-extension")).candidate; c == nil || !c.Asked.IsInherited() {
		t.Errorf("want an inherited crash, got %+v", c)
	}
}
