package excusetest

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// The server owns every slot from its start, and has neither CLUSTER ADDSLOTSRANGE nor CLUSTER INFO, so slotdiff answers both for it.
func TestScoreCountsOnlyTheAnswersOfTheServer(t *testing.T) {
	t.Parallel()
	const steps = "node a\n----\nok\n\na CLUSTER ADDSLOTSRANGE 0 16383\n----\n+OK\n\n" +
		"wait a within=1s\nCLUSTER INFO | cluster_state\n----\ncluster_state:ok\n\n" + strlen
	c := casetest.Parse(t, "fixed.case", casetest.RedirectHeader+"recorded: redis 8.6.3\n\n"+steps)
	for name, row := range map[string]struct {
		further map[string]string
		probed  bool
		want    outcome.Score
	}{
		"sound":                     {want: outcome.Score{Same: 1}},
		"an invariant ends it":      {further: portZero, want: outcome.Score{Unreached: 1}},
		"one that is always broken": {further: portZero, probed: true, want: outcome.Score{Same: 1}},
	} {
		for _, kind := range []refkind.Kind{refkind.Recorded, refkind.Trusted} {
			g, err := gate.New(gate.Options{})
			if err != nil {
				t.Fatal(err)
			}
			s := scene{}
			ratetest.OnScriptedServers(t, s.build(nil, false, "", 1), s.build(row.further, false, "", 2), func(ctx context.Context, t *testing.T, sides ratetest.Sides) {
				suite := open(g, kind, sides)
				suite.Probed.StartsFull, suite.Probed.Lacks, suite.Probed.Missing = true, feature.Admin|feature.Bus|feature.NodesConf, client.NoClusterInfo
				if row.probed {
					breaksPort(suite, nil, nil)
				}
				res := suite.Run(ctx, []*scenario.Case{c}, gate.Run{Seed: 1, Parallel: 1}).Results[0]
				answers := res.Skipped
				for _, step := range res.Steps {
					answers.Merge(step.Score)
				}
				got := answers["STRLEN"]
				if got.Executed = false; len(answers) != 1 || got != row.want {
					t.Errorf("%s, %s: %s: %s\ngot %+v, want only STRLEN with %+v", name, kind, res.Verdict, res.Cause, answers, row.want)
				}
			})
		}
	}
}
