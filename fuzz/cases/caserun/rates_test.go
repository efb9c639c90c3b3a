//go:build slow

package caserun

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

func TestErrorRatesOfMutants(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na SET k v\n----\n+OK\n")
	ratetest.CheckOnServers(t, "SET k v", func(ctx context.Context, t *testing.T, s ratetest.Sides) bool {
		e := New(campaign.Env{Oracle: s.Reference, Target: s.Target, ReferenceKind: refkind.OtherBuild}, "cases")
		e.Draw = func(campaign.Episode) []*Chain { return []*Chain{{Mutants: []*scenario.Case{c}}} }
		_, found, err := e.Episode(ctx, 1)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d candidates, %v", len(found), err)
		}
		return s.Blames(ctx, t, found)
	})
}
