package gate

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Decisive returns the result by which a case passes or fails: r, or with FailFlaky the first result of a flaky case.
func (g *Gate) Decisive(r *verdict.Result) *verdict.Result {
	if g.opts.FailFlaky && r.Flaky() != "" {
		return r.Again.First
	}
	return r
}

// exitCode returns the exit code of a run once its flaky cases are counted. code is the exit code without them.
func (g *Gate) exitCode(code int, results []*verdict.Result) int {
	if code == verdict.ExitDivergence || code == verdict.ExitUsage {
		return code
	}
	counts := map[verdict.Verdict]int{}
	for _, r := range results {
		if first := g.Decisive(r); first != r {
			if first.FailsAsNotRun() {
				return verdict.ExitDivergence
			}
			counts[first.Verdict]++
		}
	}
	if len(counts) == 0 {
		return code
	}
	return verdict.ExitCode(counts)
}

// notRetried says how many cases did not pass and were not retried, and why. It is empty if there are none.
func (g *Gate) notRetried(results []*verdict.Result) string {
	if g.opts.Retries == 0 {
		return ""
	}
	confirmed := map[string]bool{}
	var left []string
	for _, r := range results {
		switch {
		case r.Verdict != verdict.Fail && r.Verdict != verdict.Unknown && r.Verdict != verdict.OracleFault:
		case r.Again == nil:
			left = append(left, cause.Shown(r))
		case r.Again.Came > 0:
			confirmed[cause.Shown(r)] = true
		}
	}
	same := 0
	for _, key := range left {
		if confirmed[key] {
			same++
		}
	}
	var parts []string
	if same > 0 {
		parts = append(parts, fmt.Sprintf("%d whose cause was confirmed in another case", same))
	}
	if late := len(left) - same; late > 0 {
		parts = append(parts, fmt.Sprintf("%d for lack of time", late))
	}
	if parts == nil {
		return ""
	}
	return "not retried: " + strings.Join(parts, ", ")
}
