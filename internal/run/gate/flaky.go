package gate

import (
	"fmt"
	"regexp"
	"slices"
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
		} else if unstable(r) {
			counts[verdict.Unknown]++
		}
	}
	if len(counts) == 0 {
		return code
	}
	return verdict.ExitCode(counts)
}

// command matches a step that sends a command and reads its reply.
var command = regexp.MustCompile(`^\S+ [A-Z]`)

// unstable reports whether a flaky case first got a wrong reply to a command. The reference is stable there, and no timeout is involved, so
// it is the target that has changed its answer.
func unstable(r *verdict.Result) bool {
	if r.Flaky() == "" {
		return false
	}
	steps := r.Again.First.Steps
	at := slices.IndexFunc(steps, func(st verdict.Step) bool { return st.Verdict == verdict.Fail })
	return at >= 0 && command.MatchString(steps[at].Text) && !steps[at].Faulty() && !slices.Contains(steps[at].Target.Given(), "nothing")
}

// judged returns the notes on what was excused, and on the cases in which the target was unstable.
func judged(results []*verdict.Result) []string {
	var masked, accepted, bugs, changed int
	for _, r := range results {
		for _, st := range r.Steps {
			if st.Target != nil && len(st.Target.Masks) > 0 {
				masked++
			}
			if st.Verdict == verdict.Known {
				accepted++
			}
		}
		if r.Verdict == verdict.Skip && strings.HasPrefix(r.Cause, knownFault) {
			bugs++
		}
		if unstable(r) {
			changed++
		}
	}
	var notes []string
	if masked+accepted+bugs > 0 {
		notes = append(notes, fmt.Sprintf("excused: %d answers by masks, %d by the baseline, %d cases by bugs of the reference", masked, accepted, bugs))
	}
	if changed > 0 {
		notes = append(notes, fmt.Sprintf("inconclusive: in %d flaky cases the target gave a wrong reply once, and the right one when retried", changed))
	}
	return notes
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
