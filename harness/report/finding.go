package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// accepted lists the accepted causes, each with its reason.
func accepted(s *evidence.Summary) []finding {
	var byCause []evidence.Hits
	for _, e := range s.Entries(func(h evidence.Hit) bool { return h.Of.Rank() == evidence.KnownCause }) {
		for len(e) > 0 { // the causes of one finding may be accepted for different reasons
			n := 1
			for n < len(e) && e[n].Of.Known == e[0].Of.Known {
				n++
			}
			byCause, e = append(byCause, e[:n]), e[n:]
		}
	}
	return ofEntries(s, byCause)
}

// written lists the findings that this run has added to a baseline.
func written(s *evidence.Summary) []finding {
	return ofEntries(s, s.Entries(func(h evidence.Hit) bool { return h.Of.WrittenTo != "" && h.New }))
}

// headline returns the finding in one line, such as "CHANGED (TARGET-CRASH) in 7 cases: signal 11 ...".
func (f *finding) headline() string {
	return fmt.Sprintf("%s in %s: %s", f.label(), f.extent(), safetext.EscapeAll(f.titled(firstLine(f.title))))
}

// extent says how often the finding was seen: "7 cases", or in a campaign "2 findings".
func (f *finding) extent() string {
	if f.ofCampaign {
		return plural.Of(f.count, "finding")
	}
	return plural.Of(f.count, "case")
}

// at locates the first occurrence by case name, for users who do not have the file: "redirect/moved, line 53".
func (f *finding) at() string {
	if _, step := f.step(); step != nil && step.Line > 0 {
		return fmt.Sprintf("%s, line %d", f.first.Case, step.Line)
	}
	return f.first.Case
}

// unfinished says which selected cases did not run, and why. It is empty if the run was complete.
func unfinished(s *evidence.Summary) string {
	if s.Campaign != nil {
		return s.Campaign.Incomplete
	}
	if !s.Interrupted {
		return ""
	}
	why := cmp.Or(s.Stopped, "interrupted")
	switch {
	case len(s.NotRun) == 0 && len(s.Open) == 0:
		return why + ": not every case was run"
	case len(s.NotRun) == 0:
		return why + ": " + openText(s.Open)
	}
	const shown = 10
	text := fmt.Sprintf("%s: %s not run: %s", why, plural.Of(len(s.NotRun), "case"), strings.Join(s.NotRun[:min(shown, len(s.NotRun))], ", "))
	if more := len(s.NotRun) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more, see not_run in summary.json", more)
	}
	if len(s.Open) > 0 {
		text += "; " + openText(s.Open)
	}
	return text
}

// openText names the first few things, such as a failure or a counter that differs, on which the judge had not ruled
// when the run was stopped.
func openText(open []register.Entry) string {
	const shown = 3
	var names []string
	for _, e := range open[:min(shown, len(open))] {
		switch e.Kind {
		case register.KindCounter:
			names = append(names, "a counter that differs in "+e.Input)
		case register.KindFailure:
			names = append(names, failureText(e))
		default:
			names = append(names, e.Input)
		}
	}
	text := "no ruling yet on " + strings.Join(names, ", ")
	if more := len(open) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more, see open in summary.json", more)
	}
	return text
}

func failureText(e register.Entry) string {
	if e.Detail == "" {
		return "a failure of the target"
	}
	return fmt.Sprintf("the target's failure in %s (%s)", cmp.Or(e.Input, "no known input"), e.Detail)
}
