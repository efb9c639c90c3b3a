package judge_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// lossyRun returns a run of a case with one step, in which each side may have lost a write.
func lossyRun(reference, target bool) *verdict.Result {
	lost := &verdict.Fault{Kind: verdict.FaultInvariant, Node: "a", Detail: "an acknowledged write to bar was lost"}
	ok := []string{"ok"}
	step := verdict.Step{Line: 1, Verdict: verdict.Pass, Oracle: &verdict.Answer{Lines: ok}, Target: &verdict.Answer{Lines: ok}}
	if target {
		step.Verdict, step.Target.Fault = verdict.Fail, lost
	}
	if reference {
		step.Verdict, step.Oracle.Fault = verdict.OracleFault, lost
	}
	return &verdict.Result{Verdict: step.Verdict, Steps: []verdict.Step{step}}
}

// A write that only the target has lost never passes, however rare that is. The scripts are those of [nth].
func TestLostWriteOfTwoBuilds(t *testing.T) {
	for _, tc := range []struct {
		what, reference, target string
		exit                    int
		rates                   [3]int // of the target, of the reference, and the runs
	}{
		{"always", "-", "lost", outcome.ExitDifferent, [3]int{7, 0, 7}},
		{"one in five", "-", "lost - - - -", outcome.ExitDifferent, [3]int{10, 0, 49}},
		{"once", "-", "lost; -", outcome.ExitInconclusive, [3]int{1, 0, 61}},
		{"twice", "-", "lost lost; -", outcome.ExitInconclusive, [3]int{2, 0, 301}},
		{"more often", "lost - - - -", "lost", outcome.ExitDifferent, [3]int{13, 3, 13}},
	} {
		t.Run(tc.what, func(t *testing.T) {
			n := -1
			run := func(context.Context) *verdict.Result {
				n++
				return lossyRun(nth(tc.reference, n, 0) == "lost", nth(tc.target, n, 1) == "lost")
			}
			c := judge.Case{Retries: 3, Parallel: 1, Rerun: run, Pair: &judge.Pair{
				Without: func([]*verdict.Step) *judge.Case { return nil },
			}}
			res := c.Decide(t.Context(), run(t.Context()))
			rates := fmt.Sprintf("in %d of %d runs of the target, and %d of %[2]d of the reference", tc.rates[0], tc.rates[2], tc.rates[1])
			exit := res.Counts().ExitCode(outcome.Policy{ReferenceKind: refkind.OtherBuild})
			if exit != tc.exit || res.Again == nil || res.Again.Rates != rates {
				t.Errorf("exit code %d after %+v, want %d and a loss %s", exit, res.Again, tc.exit, rates)
			}
		})
	}
}
