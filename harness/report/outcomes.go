package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// counted returns the counts of the steps, the final states and their facts. It returns nil if no step was counted.
func counted(s *evidence.Summary) (out []fact) {
	if s.Outcomes.Steps == nil {
		return nil
	}
	unit := "steps"
	if s.Campaign != nil {
		unit = "inputs"
	}
	for _, part := range []struct {
		name  string
		tally outcome.Tally
	}{{unit, s.Outcomes.Steps}, {"final states", s.Outcomes.Ends}, {"values in cluster states", s.Outcomes.Facts}} {
		if len(part.tally) > 0 {
			out = append(out, fact{part.name, part.tally.ByWord().String()})
		}
	}
	return out
}

const howToShow = "to see it, run locally or set " + evidence.ShippedVariable + "=show"

// sightings returns the findings of fuzzers that pass because their reruns have hardly ever shown them again.
func sightings(s *evidence.Summary) []evidence.CaseEntry {
	return slices.DeleteFunc(slices.Clone(s.Cases), func(c evidence.CaseEntry) bool {
		seldom := c.Outcomes.Has(outcome.Sighted) || s.Campaign != nil && c.Outcomes.Has(outcome.Rare)
		return c.Verdict != verdict.Known || !seldom
	})
}

// sightingTitle says what has failed in a fuzzer's finding that reruns have hardly ever shown again. In a public summary, which withholds that, it
// returns a general phrase.
func sightingTitle(c *evidence.CaseEntry) string {
	if c.Cause == outcome.Shipped || c.Cause == outcome.MayHaveShipped {
		return "a failure that may be in both builds"
	}
	return safetext.Ellipsis(safetext.EscapeAll(c.Cause), maxCause)
}

// asides has a line for each thing that went wrong without being a finding: an inherited or a fixed failure, or a fuzzer's failure that did not
// repeat.
func asides(s *evidence.Summary) (out []fact) {
	for _, r := range s.Ruled() {
		if s.Campaign != nil && r.Cases[0].Bad() && r.Title != outcome.Shipped { // it is listed among the findings already
			continue
		}
		name, where := "inherited", r.Cases[0].Case
		if r.Fixed {
			name = "fixed"
		}
		if n := len(r.Cases); r.Title == outcome.Shipped {
			where = plural.Of(n, "case") + "; " + howToShow
		} else if s.Campaign != nil {
			where = safetext.EscapeAll(r.Cases[0].About)
		} else if n > 1 {
			where += fmt.Sprintf(" and %d more", n-1)
		}
		out = append(out, fact{name, fmt.Sprintf("%s (%s)", safetext.Ellipsis(safetext.EscapeAll(r.Title), maxCause), where)})
	}
	for _, c := range sightings(s) {
		out = append(out, fact{string(outcome.WordUnclear), sightingTitle(&c) + "; it did not repeat; replay: " + safetext.EscapeAll(c.ReplayCmd)})
	}
	return out
}

// isControl reports whether the reference was run against itself.
func isControl(s *evidence.Summary) bool {
	return s.Command == "control" || s.Campaign != nil && s.Campaign.Control
}

// withoutFixesInControl returns the summary as people should read it. In a control both sides run the reference, so a failure of one side
// is not "fixed" on the other. Without its ruling, such a case reads as unclear. s itself is not changed.
func withoutFixesInControl(s *evidence.Summary) *evidence.Summary {
	if !isControl(s) {
		return s
	}
	shown := *s
	shown.Cases = slices.Clone(s.Cases)
	for i := range shown.Cases {
		if c := &shown.Cases[i]; c.Ruling == outcome.Fixed && c.Verdict == verdict.OracleFault {
			c.Ruling = ""
		}
	}
	return &shown
}

// switchAdvice returns a sentence that says that the run would pass with --new, or "" if it would not.
func switchAdvice(s *evidence.Summary) string {
	if isControl(s) || !s.Live {
		return ""
	}
	return s.Outcomes.Advice(s.Policy)
}

// doubt says why a run that has no failure is inconclusive as a whole, or returns "".
func doubt(s *evidence.Summary) string {
	if why := s.Outcomes.Doubt(s.Policy); why != "" && s.ExitCode == outcome.ExitInconclusive && s.Campaign == nil {
		return "inconclusive: " + why
	}
	return ""
}

// maxAsides is how many lines with the same word the terminal has without -v.
const maxAsides = 3

// asidesText lists what has gone wrong without being a finding. With retried, that includes the cases that passed their retries.
func asidesText(s *evidence.Summary, retried, verbose bool) string {
	all := asides(s)
	if retried {
		for _, name := range slices.Sorted(maps.Keys(s.Unsteady)) {
			all = append(all, fact{string(outcome.WordUnclear), name + " passed when it was retried; " + safetext.Ellipsis(firstResult(s.Unsteady[name]), maxCause)})
		}
	}
	for _, p := range s.Bugs.Others {
		all = append(all, fact{p.Status, safetext.EscapeAll(fmt.Sprintf("%s (%s)", safetext.Ellipsis(p.Title, maxCause), strings.TrimSuffix(p.ID+"; "+p.Note, "; ")))})
	}
	if s.Campaign != nil && s.Campaign.Withheld != "" {
		all = append(all, fact{"withheld", s.Campaign.Withheld})
	}
	var b strings.Builder
	seen, more := map[string]int{}, 0
	for _, f := range all {
		seen[f.Name]++
		if seen[f.Name] > maxAsides && !verbose {
			more++
			continue
		}
		fmt.Fprintf(&b, "%s %s\n", style[verdict.Known].Render(fmt.Sprintf("%-12s", f.Name)), f.Value)
	}
	if more > 0 {
		fmt.Fprintf(&b, "%-12s and %d more in the report\n", "", more)
	}
	return b.String()
}

// whyNotCompared counts the steps, final states and facts that were not compared, by reason.
func whyNotCompared(s *evidence.Summary) map[string]int {
	counts := map[string]int{}
	for _, tally := range []outcome.Tally{s.Outcomes.Steps, s.Outcomes.Ends, s.Outcomes.Facts} {
		for o, n := range tally {
			if r := o.Rule(); r.Word == outcome.WordNotCompared {
				counts[r.Reason] += n
			}
		}
	}
	return counts
}

// outcomesMarkdown gives the counts, and explains each reason why something was not compared.
func outcomesMarkdown(s *evidence.Summary) string {
	var b strings.Builder
	gap := "\n"
	for _, f := range counted(s) {
		fmt.Fprintf(&b, "%s- %s: %s\n", gap, f.Name, prose(f.Value))
		gap = ""
	}
	head, counts := "\n| not compared | why |\n|--:|---|\n", whyNotCompared(s)
	for _, reason := range mostFirst(counts) {
		fmt.Fprintf(&b, "%s| %d | %s |\n", head, counts[reason], reason)
		head = ""
	}
	return b.String()
}

// isRuled reports whether the judge has ruled the finding inherited or fixed, in every case that shows it.
func (f *finding) isRuled() bool {
	ruling := f.first.Ruling
	// In a case, the ruling may be about another step than this finding. A campaign has one ruling for each finding.
	isFailedStep := !f.ofCampaign && !f.fatal && f.class == verdict.Fail
	rulesOnSteps := ruling == outcome.FixedAnswer || ruling == outcome.InheritedUnsafe
	coversFinding := !isFailedStep || rulesOnSteps
	return ruling != "" && coversFinding &&
		!slices.ContainsFunc(f.hits, func(h evidence.Hit) bool { return h.In.Ruling == "" || h.In.Outcomes.Has(outcome.Different) })
}
