package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file shows where to look for the fault behind a finding.

// where returns the finding's locations, the best first.
func (f *finding) where() []evidence.Location {
	if f.hits == nil {
		return nil
	}
	return f.hits.Where()
}

// lookIn returns the finding's locations as text, which is not escaped yet.
func (f *finding) lookIn() (texts []string) {
	for _, l := range f.where() {
		texts = append(texts, l.String())
	}
	return texts
}

// lookInLine returns the finding's locations as one escaped line, or "" if it has none.
func (f *finding) lookInLine() string {
	if f.where() == nil {
		return ""
	}
	return "look in " + safetext.EscapeAll(strings.Join(f.lookIn(), ", "))
}

// suspect returns the changed function that is the finding's best location, without a line. It is the zero value if there is none.
func (f *finding) suspect() evidence.Location {
	where := f.where()
	if where == nil || where[0].Basis != evidence.FromChange {
		return evidence.Location{}
	}
	return evidence.Location{File: where[0].File, Function: where[0].Function}
}

// groupBySuspect moves the findings with the same suspect to the place of the first of them, because they are probably one fault. Among them,
// crashes and hangs stay first, and the shortest case leads.
func groupBySuspect(list []finding) (out []finding) {
	isPlaced := map[evidence.Location]bool{}
	for i := range list {
		suspect := list[i].suspect()
		if suspect == (evidence.Location{}) {
			out = append(out, list[i])
		} else if !isPlaced[suspect] {
			isPlaced[suspect] = true
			group := slices.DeleteFunc(slices.Clone(list[i:]), func(f finding) bool { return f.suspect() != suspect })
			slices.SortStableFunc(group, func(a, b finding) int { return cmp.Compare(a.length(), b.length()) })
			out = append(out, slices.DeleteFunc(slices.Clone(group), func(f finding) bool { return !f.fatal })...)
			out = append(out, slices.DeleteFunc(group, func(f finding) bool { return f.fatal })...)
		}
	}
	return out
}

// length counts the steps of the finding's first case that come before its failing step. A call of a sheet needs none of the earlier rows.
func (f *finding) length() (steps int) {
	if f.isCell() {
		return 0
	}
	if bug := f.first.Bug; bug != nil { // a fuzzer's finding is stored as one step
		return strings.Count(bug.Steps, "\n")
	}
	for _, p := range f.first.Phases {
		for _, b := range p.Passed {
			if f.line == 0 || b.Line < f.line {
				steps++
			}
		}
	}
	return steps
}
