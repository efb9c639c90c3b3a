package judge

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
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

// The reference never crashes in a cluster of its own, so one crash of its node among the target's is unclear, and a second one is the target's doing.
func TestCrashOfTheReferencesNodeInAMixedCluster(t *testing.T) {
	crash := func(node string) *verdict.Result {
		fault := &verdict.Fault{Kind: verdict.FaultCrash, Node: node, Detail: "signal: aborted"}
		return &verdict.Result{
			Verdict: verdict.Fail, Steps: []verdict.Step{{Line: 1, Verdict: verdict.Fail, Target: &verdict.Answer{Fault: fault}}},
			Sides: map[verdict.Source]*verdict.Side{verdict.Target: {
				Makes:    map[string]string{"a": "redis 8.6.3", "b": "slotnode 8.6.3"},
				NodeLogs: map[string]string{"a.redis-8.6.3": "", "b": ""},
			}},
		}
	}
	pass := func(context.Context) *verdict.Result {
		return &verdict.Result{Verdict: verdict.Pass, Steps: []verdict.Step{{Line: 1, Verdict: verdict.Pass}}}
	}
	for _, tc := range []struct {
		node string
		// returnsIn is the retry in which the node crashes again, or 0.
		returnsIn, exit, flakyExit int
	}{
		{"a", 0, outcome.ExitInconclusive, outcome.ExitDifferent},
		{"a", 3, outcome.ExitDifferent, outcome.ExitDifferent},
		{"b", 0, outcome.ExitDifferent, outcome.ExitDifferent},
	} {
		retries := 0
		c := Case{Retries: 3, Parallel: 1, Reference: pass, Rerun: func(ctx context.Context) *verdict.Result {
			if retries++; retries == tc.returnsIn {
				return crash(tc.node)
			}
			return pass(ctx)
		}}
		counts := c.Decide(t.Context(), crash(tc.node)).Counts()
		counts.Steps.Add(outcome.Equal, 1) // a run that compares nothing is incomplete
		if got, flaky := counts.ExitCode(outcome.Policy{}), counts.ExitCode(outcome.Policy{FailFlaky: true}); got != tc.exit || flaky != tc.flakyExit {
			t.Errorf("%+v: exit code %d, and %d with --fail-flaky", tc, got, flaky)
		}
	}
}
