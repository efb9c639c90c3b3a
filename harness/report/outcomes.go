package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// counted says what became of the steps, the final states and their facts. A stored summary may lack these counts.
func counted(s *evidence.Summary) (out []fact) {
	if s.Outcomes.Steps == nil {
		return nil
	}
	for _, part := range []struct {
		name  string
		tally outcome.Tally
	}{{"steps", s.Outcomes.Steps}, {"final states", s.Outcomes.Ends}, {"facts", s.Outcomes.Facts}} {
		if len(part.tally) > 0 {
			out = append(out, fact{part.name, part.tally.String()})
		}
	}
	return out
}

const howToShow = "to see it, run locally or set " + evidence.ShippedVariable + "=show"

// sightings returns the findings of fuzz swarm that pass because they hardly ever returned.
func sightings(s *evidence.Summary) []evidence.CaseEntry {
	return slices.DeleteFunc(slices.Clone(s.Cases), func(c evidence.CaseEntry) bool {
		return c.Verdict != verdict.Known || !c.Outcomes.Has(outcome.Sighted)
	})
}

// sightingTitle says what has failed, unless the summary withholds that.
func sightingTitle(c *evidence.CaseEntry) string {
	if c.Cause == outcome.Shipped || c.Cause == outcome.MayHaveShipped {
		return "a rare failure that may be in both builds"
	}
	return safetext.Ellipsis(visible(c.Cause), maxCause)
}

// ruled has a line for each inherited, fixed or sighted fault.
func ruled(s *evidence.Summary) (out []fact) {
	for _, r := range s.Ruled() {
		name, where := "inherited", r.Cases[0].Case
		if r.Fixed {
			name = "fixed"
		}
		if n := len(r.Cases); r.Title == outcome.Shipped {
			where = plural(n, "case") + "; " + howToShow
		} else if n > 1 {
			where += fmt.Sprintf(" and %d more", n-1)
		}
		out = append(out, fact{name, fmt.Sprintf("%s (%s)", safetext.Ellipsis(visible(r.Title), maxCause), where)})
	}
	for _, c := range sightings(s) {
		out = append(out, fact{"sighted", sightingTitle(&c) + "; replay: " + visible(c.ReplayCmd)})
	}
	return out
}

// switchAdvice says if --new would turn the run green.
func switchAdvice(s *evidence.Summary) string {
	if s.Command == "control" || !s.Live {
		return ""
	}
	return s.Outcomes.Advice(s.Policy)
}

// doubt says why a run that has no failure is inconclusive as a whole, or returns "".
func doubt(s *evidence.Summary) string {
	if why := s.Outcomes.Doubt(s.Policy); why != "" && s.ExitCode == verdict.ExitUnknown {
		return "inconclusive: " + why
	}
	return ""
}

func outcomesText(s *evidence.Summary) string {
	var b strings.Builder
	for _, f := range ruled(s) {
		fmt.Fprintf(&b, "%s %s\n", style[verdict.Known].Render(fmt.Sprintf("%-12s", f.Name)), f.Value)
	}
	for _, f := range counted(s) {
		b.WriteString(faint.Render(f.Name+": "+f.Value) + "\n")
	}
	if advice := switchAdvice(s); advice != "" {
		b.WriteString(advice + "\n")
	}
	return b.String()
}

// outcomesMarkdown gives the counts, and explains each reason why something was not compared.
func outcomesMarkdown(s *evidence.Summary) string {
	var b strings.Builder
	gap := "\n"
	for _, f := range counted(s) {
		fmt.Fprintf(&b, "%s- %s: %s\n", gap, f.Name, prose(f.Value))
		gap = ""
	}
	head := "\n| reason | meaning |\n|---|---|\n"
	for _, r := range outcome.All() {
		if r.Kind == outcome.KindNotCompared && s.Outcomes.Has(r.Outcome) {
			fmt.Fprintf(&b, "%s| %s | %s |\n", head, r.Outcome, r.Meaning)
			head = ""
		}
	}
	return b.String()
}

// isRuled reports whether the finding is an inherited or a fixed fault, in all its cases.
func (f *finding) isRuled() bool {
	ruling := f.first.Ruling
	return ruling != "" && (f.fatal || f.class != verdict.Fail || ruling == outcome.FixedAnswer || ruling == outcome.InheritedUnsafe) &&
		!slices.ContainsFunc(f.hits, func(h evidence.Hit) bool { return h.In.Ruling == "" || h.In.Outcomes.Has(outcome.Different) })
}
