//go:build slow

package suitetest

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// The first failure ends a suite that is to fail fast, but not one that does not reproduce.
func TestFailFast(t *testing.T) {
	for _, tc := range []struct {
		what  string
		lives []map[string]string
		again *suite.Retry
		want  []verdict.Verdict
	}{
		{"it reproduces", []map[string]string{good, wrong}, &suite.Retry{Plays: 3}, []verdict.Verdict{verdict.Pass, verdict.Fail, ""}},
		{"it does not", []map[string]string{good, wrong, good}, &suite.Retry{Plays: 3}, []verdict.Verdict{verdict.Pass, verdict.Pass, verdict.Pass}},
		{"nothing is retried", []map[string]string{good, wrong, good}, nil, []verdict.Verdict{verdict.Pass, verdict.Fail, ""}},
	} {
		t.Run(tc.what, func(t *testing.T) {
			cfg := runner.Config{Target: newScripted(tc.lives...), Mode: "strict", Again: tc.again, FailFast: true}
			var got []verdict.Verdict
			for _, r := range runner.RunAll(t.Context(), copies(t, len(tc.want)), cfg, 1, runner.Events{}) {
				if r == nil {
					got = append(got, "")
				} else {
					got = append(got, r.Verdict)
				}
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("%q, want %q", got, tc.want)
			}
		})
	}
}
