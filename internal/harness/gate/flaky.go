package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Decisive returns the result by which a case passes or fails: r, or with FailFlaky the first result of a flaky case.
func (g *Gate) Decisive(r *verdict.Result) *verdict.Result {
	if g.opts.FailFlaky && r.Flaky() != "" {
		return r.Again.First
	}
	return r
}

// exitCode returns the exit code of a run once its flaky cases are counted. code is the exit code without them.
func (g *Gate) exitCode(code int, out Outcome) int {
	if code == verdict.ExitDivergence || code == verdict.ExitUsage {
		return code
	}
	counts := map[verdict.Verdict]int{}
	for _, r := range out.Results {
		if first := g.Decisive(r); first != r {
			if first.FailsAsNotRun() {
				return verdict.ExitDivergence
			}
			counts[first.Verdict]++
		} else if out.unstable(r) {
			counts[verdict.Unknown]++
		}
	}
	if len(counts) == 0 {
		return code
	}
	return verdict.ExitCode(counts)
}

// unstable reports whether it was the target that changed its answer in a flaky case. The reference was right in the same run, or is known
// to be stable there, so only a busy machine could excuse the target.
func (out Outcome) unstable(r *verdict.Result) bool {
	if r.Flaky() == "" {
		return false
	}
	steps := r.Again.First.Steps
	at := slices.IndexFunc(steps, func(st verdict.Step) bool { return st.Verdict == verdict.Fail })
	if at < 0 {
		return false
	}
	st := &steps[at]
	if !late(out.cases[r.Case], st) {
		return true
	}
	return st.Oracle != nil && judge.Slow(st.Target.Duration, st.Oracle.Duration)
}

// expired are the answers that verbs give when their time limit has passed: nothing has arrived, or the node has not exited.
var expired = []string{"nothing", "running"}

// late reports whether the target failed a step of c only in that something had not happened yet. Something that happened although the
// step forbids it is a wrong answer, however busy the machine was.
func late(c *scenario.Case, st *verdict.Step) bool {
	if got := st.Target.Given(); len(got) > 0 && slices.Contains(expired, got[len(got)-1]) {
		arrived := got[:len(got)-1]
		return len(arrived) <= len(st.Want) && slices.Equal(arrived, st.Want[:len(arrived)])
	}
	return st.Faulty() || awaits(c, st.Line)
}

// awaits reports whether the step on a line of c repeats a query until it gets the expected answer.
func awaits(c *scenario.Case, line int) bool {
	return slices.ContainsFunc(runner.Read(c), func(st *runner.Reading) bool {
		switch op := st.Op.(type) {
		case *runner.Wait:
			return st.Step.Line == line && !op.Always
		case *runner.Agree:
			return st.Step.Line == line
		}
		return false
	})
}

// unstableNote counts the cases in which the target was unstable. It is empty if there are none.
func unstableNote(out Outcome) string {
	changed := 0
	for _, r := range out.Results {
		if out.unstable(r) {
			changed++
		}
	}
	if changed == 0 {
		return ""
	}
	return "inconclusive: in " + countCases(changed) + " the target was wrong or slow once, and right when retried"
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
		parts = append(parts, countCases(same)+" whose cause was confirmed in another case")
	}
	if late := len(left) - same; late > 0 {
		parts = append(parts, countCases(late)+" for lack of time")
	}
	if parts == nil {
		return ""
	}
	return "not retried: " + strings.Join(parts, ", ")
}

func countCases(n int) string {
	if n == 1 {
		return "1 case"
	}
	return fmt.Sprintf("%d cases", n)
}
