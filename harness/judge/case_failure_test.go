package judge

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Either side may be the one on which a node has saved a file that it cannot load, and any node.
func TestRareCrashAtAStartIsInherited(t *testing.T) {
	run := func(side verdict.Source, line int, node, assertion string) *verdict.Result {
		answer := &verdict.Answer{Fault: &verdict.Fault{
			Kind: verdict.FaultInvariant, Node: node,
			Detail: "node " + node + " does not start\n=== ASSERTION FAILED ===\n==> cluster.c:1 '" + assertion + "' is not true\n",
		}}
		step := verdict.Step{Line: line, Verdict: verdict.Fail, Target: answer}
		if side == verdict.Oracle {
			step = verdict.Step{Line: line, Verdict: verdict.OracleFault, Oracle: answer}
		}
		return &verdict.Result{Verdict: step.Verdict, Steps: []verdict.Step{step}}
	}
	for _, tc := range []struct {
		assertion         string
		always, inherited bool
	}{{"same", false, true}, {"other", false, false}, {"same", true, false}} {
		c := Case{
			Retries:   3,
			Reference: func(context.Context) *verdict.Result { return run(verdict.Oracle, 20, "c", tc.assertion) },
			Rerun: func(context.Context) *verdict.Result {
				if tc.always {
					return run(verdict.Target, 10, "b", "same")
				}
				return &verdict.Result{Verdict: verdict.Pass}
			},
		}
		if got := c.Decide(t.Context(), run(verdict.Target, 10, "b", "same")).Steps[0].Outcome; got.IsInherited() != tc.inherited {
			t.Errorf("%+v: %q", tc, got)
		}
	}
}
