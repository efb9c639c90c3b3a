package gate

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// Decisive returns the result that decides whether a case passes. That is r itself, except for a flaky case that gives a run another exit code than 0,
// where it is the run that went wrong.
func (g *Gate) Decisive(r *verdict.Result) *verdict.Result {
	if r.Flaky() != "" && r.Counts().ExitCode(g.opts.Policy()) != outcome.ExitOK {
		return r.Again.First
	}
	return r
}

// unstableNote returns a line that counts the cases in which the target went wrong, but the reruns did not confirm that. It is empty if there are
// none.
func (g *Gate) unstableNote(out Outcome) string {
	changed := 0
	for _, r := range out.Results {
		if r.Counts().Has(outcome.Unconfirmed) {
			changed++
		}
	}
	if changed == 0 {
		return ""
	}
	if g.opts.New {
		return "inconclusive: in " + plural.Of(changed, "case") + " only the target failed, but too rarely to prove that the builds differ"
	}
	return "inconclusive: in " + plural.Of(changed, "case") + " the target was wrong or slow once, and right when retried"
}

// notRetried says how many cases did not pass and were not retried, and why. It is empty if there are none.
func (g *Gate) notRetried(results []*verdict.Result) string {
	if g.opts.Retries == 0 || g.opts.New {
		return ""
	}
	confirmed := map[string]bool{}
	var left []string
	for _, r := range results {
		switch {
		case r.Verdict != verdict.Fail && r.Verdict != verdict.Unknown && r.Verdict != verdict.OracleFault, r.Ruling() != "":
		case r.Again == nil && !r.Counts().Has(outcome.UnstableCase):
			left = append(left, cause.Shown(r))
		case r.Again != nil && r.Again.Came > 0:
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
		parts = append(parts, plural.Of(same, "case")+" whose cause was confirmed in another case")
	}
	if late := len(left) - same; late > 0 {
		parts = append(parts, plural.Of(late, "case")+" for lack of time")
	}
	if parts == nil {
		return ""
	}
	return "not retried: " + strings.Join(parts, ", ")
}
