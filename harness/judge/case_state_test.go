package judge_test

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// The values are scripts for nth. late is what the target shows after a pause.
func TestFilteredField(t *testing.T) {
	for _, tc := range []struct {
		what, reference, target, late string
		want                          outcome.Outcome
	}{
		{"the slower build only lags", "up", "down", "up", outcome.Transient},
		{"another value", "up", "down", "down", outcome.Different},
		{"garbage", "0", "#", "#", outcome.Different},
		{"one in five", "0", "7 0 0 0 0", "7 0 0 0 0", outcome.Different},
		{"once", "0", "7; 0", "0", outcome.Transient},
		{"noise", "#", "#", "#", outcome.Masked},
		{"stuck", "#", "0", "0", outcome.Different},
	} {
		answer := func(value string) *verdict.Answer {
			return &verdict.Answer{Lines: []string{"role:slave"}, Filtered: &verdict.Filtered{Command: "INFO", Lines: []string{"link:" + value}}}
		}
		n := -1
		runs := func(target string) *judge.Case {
			return &judge.Case{Rerun: func(context.Context) *verdict.Result {
				n++
				step := verdict.Step{Line: 1, Verdict: verdict.Pass, Oracle: answer(nth(tc.reference, n, 0)), Target: answer(nth(target, n, 1))}
				return &verdict.Result{Steps: []verdict.Step{step}}
			}}
		}
		var fields noise.Fields
		res := runs(tc.target).Rerun(t.Context())
		runs(tc.target).Fields(t.Context(), res, &fields, runs(tc.late))
		differing := fields.Show(res)
		if res.Facts.Add(outcome.Different, len(differing)); res.Facts[tc.want] != 1 || res.Facts.Total() != 1 {
			t.Errorf("%s: %v, want %s", tc.what, res.Facts, tc.want)
		}
	}
}
