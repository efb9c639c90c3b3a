package evidence

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// stepDuration is how long the slower side took.
func stepDuration(s *verdict.Step) time.Duration {
	var d time.Duration
	for _, a := range []*verdict.Answer{s.Oracle, s.Target} {
		if a != nil {
			d = max(d, a.Duration)
		}
	}
	return d
}

// DiffText returns the content of diff.txt: every step that did not pass, with its location, its phase and a unified diff of the expected
// and actual answers.
func DiffText(c *CaseEntry) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s  %s  mode %s  seed %d\n", c.Case, c.Scenario, c.Verdict, c.Mode, c.Seed)
	if c.Cause != "" {
		fmt.Fprintf(&b, "cause:  %s\n", c.Cause)
	}
	fmt.Fprintf(&b, "replay: %s\n", c.ReplayCmd)
	for _, p := range c.Phases {
		for i := range p.Bad {
			s := &p.Bad[i]
			wantName, gotName, want, got := s.Sides()
			wantName = profile.WantLabel(c.Profile, wantName)
			fmt.Fprintf(&b, "\n%s: %s\n", Place(c.Case, s.Line, p.Title), s.Verdict)
			for l := range strings.SplitSeq(s.Text, "\n") {
				fmt.Fprintf(&b, "    %s\n", l)
			}
			same := fmt.Sprintf("(%s and %s are identical)\n", wantName, gotName)
			b.WriteString(cmp.Or(diff.Unified(wantName, gotName, want, got), same))
		}
	}
	return b.String()
}

// singlesText lists the files that have one failed cell each.
func singlesText(singles []verdict.Single) (text string) {
	for i, s := range singles {
		if i == 0 {
			text = "\nEach of these files in this folder is a small case with one cell, for slotdiff replay:\n"
		}
		text += fmt.Sprintf("    line %d: %s\n", s.Line, safeName(s.Name))
	}
	return text
}

// CaseFile returns the file of a case, without its @oracle= suffix: a path in a checkout, or the name itself for a case loaded from elsewhere.
func CaseFile(name string) string {
	name, _ = scenario.SplitMix(name)
	if isFile(name) {
		return name
	}
	if profile.OfFolder(name) != "" {
		return "fixtures/" + name + ".case"
	}
	return "cases/" + name + ".case"
}

// isFile reports whether a case name is the path of a file outside the suite.
func isFile(name string) bool {
	name, _ = scenario.SplitMix(name)
	return scenario.IsFile(name)
}

// Place is like the function [Place], but omits the file name of a built-in case: "redirect/moved:53, MOVED names the owner".
func (c *CaseEntry) Place(line int, phase string) string {
	place := Place(c.Case, line, phase)
	if c.BuiltIn {
		file := CaseFile(c.Case)
		name := strings.TrimPrefix(strings.TrimPrefix(file, "cases/"), "fixtures/")
		place = strings.TrimSuffix(name, scenario.Ext) + strings.TrimPrefix(place, file)
	}
	return place
}

// Place describes the location of a step: "cases/redirect/moved.case:53, MOVED names the owner".
func Place(name string, line int, phase string) string {
	s := CaseFile(name)
	if line > 0 {
		s = fmt.Sprintf("%s:%d", s, line)
	}
	if phase != "" {
		s += ", " + phase
	}
	return s
}
