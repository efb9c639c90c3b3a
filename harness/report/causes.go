package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// finding is one block of the report at the end of a run. It is either one thing to fix, which joins related causes and all their cases, or a case
// that did not pass and has no cause.
type finding struct {
	class verdict.Verdict // fail, oracle-fault or unknown
	fatal bool            // a crash or hang of the target
	title string
	count int // the number of cases
	first *evidence.CaseEntry
	line  int    // the step's line in the first case; 0 means its first bad step
	known string // the reason why it is accepted, if it is

	ofCampaign bool // its cases are a fuzzer's findings
	alone      bool // there is no reference

	notRun   bool   // its cases were not run
	evidence string // for a missing feature, what the probe saw

	severity causekey.Severity // zero if it has no cause
	written  string            // the baseline to which this run has added it, if it has

	hits   evidence.Hits // nil for a case without a cause
	causes []string      // the keys of the causes of hits
	change bool          // the sides are two releases of one server, so a difference is called a change
	lead   precedence    // moves the finding up in the list; see [leadWithWorst]
	apart  string        // where the finding first shows; set only if another finding has the same title
}

// ofEntries returns a finding for each entry, which is a set of differences that count as one thing to fix.
func ofEntries(s *evidence.Summary, entries []evidence.Hits) (out []finding) {
	change := s.BetweenReleases()
	for _, hits := range entries {
		h, e := hits[0], *hits[0].Of
		e.Title, e.Line, e.Count = h.Title, h.Line, len(hits.Cases())+e.Absent
		f := finding{
			class: verdict.Fail, title: e.Title, count: e.Count, first: h.In, line: e.Line,
			hits: hits, causes: hits.Keys(), change: change, severity: causekey.SeverityOf(e.Cause), written: e.WrittenTo,
			ofCampaign: s.Campaign != nil, alone: s.Witness == noReference,
		}
		switch e.Rank() {
		case evidence.KnownCause:
			f.class, f.known = verdict.Known, e.Known
		case evidence.Fatal:
			f.fatal = true
		case evidence.OfOracle:
			f.class = verdict.OracleFault
		}
		if f.class == verdict.Fail && h.In.Outcomes.Has(outcome.VirtualOnly) {
			f.class = verdict.Unknown
		}
		f.markNotRun(&e)
		out = append(out, f)
	}
	return out
}

// findings lists what needs attention, the most severe first. Accepted causes are omitted.
func findings(s *evidence.Summary) []finding {
	out := ofEntries(s, s.Entries(func(h evidence.Hit) bool {
		return h.Of.Rank() != evidence.KnownCause && (h.Known == "" || h.Of.Known != "")
	}))
	shown := map[*evidence.CaseEntry]bool{}
	for _, f := range out {
		for _, h := range f.hits {
			shown[h.In] = true
		}
	}
	for _, v := range []verdict.Verdict{verdict.Fail, verdict.OracleFault, verdict.Unknown} {
		for i := range s.Cases {
			if c := &s.Cases[i]; c.Verdict == v && !shown[c] && standsAlone(c) {
				out = append(out, finding{class: v, title: firstLine(c.Cause), count: 1, first: c, ofCampaign: s.Campaign != nil, alone: s.Witness == noReference})
			}
		}
	}
	if !s.BetweenReleases() {
		leadWithWorst(out)
	}
	return tellApart(groupBySuspect(out))
}

// standsAlone reports whether a case that did not pass, and that no other finding shows, is listed as a finding by itself.
func standsAlone(c *evidence.CaseEntry) bool {
	withheld := c.Cause == outcome.Shipped || c.Cause == evidence.Withheld
	switch {
	case withheld && c.Ruling != "" && !c.Outcomes.Has(outcome.Different):
		return false
	case c.Outcomes.Has(outcome.Unfinished): // the case stands for a campaign's shard, and the result says so
		return false
	}
	// A difference that follows from an accepted difference is filed under that cause, but can still be new.
	return len(c.Causes) == 0 || slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Follows && d.Known == "" })
}

// tellApart finds the findings that would have the same title in some report, and sets their field apart to where each first shows.
func tellApart(list []finding) []finding {
	count, titles := map[string]int{}, make([][]string, len(list))
	for i := range list {
		f := &list[i]
		titles[i] = slices.Compact([]string{firstLine(f.title), f.summary(), f.claim()})
		for _, title := range titles[i] {
			count[title]++
		}
	}
	for i := range list {
		if slices.ContainsFunc(titles[i], func(title string) bool { return count[title] > 1 }) {
			list[i].apart = list[i].at()
		}
	}
	return list
}

// titled adds to a title what distinguishes the finding from others.
func (f *finding) titled(title string) string {
	if f.apart == "" {
		return title
	}
	return fmt.Sprintf("%s (%s)", title, f.apart)
}

// step returns the step that shows the finding, and its phase. Both are nil if the case did not run. For a row of a sheet, it returns a step that
// has only the failing call.
func (f *finding) step() (*evidence.Phase, *evidence.StepEntry) {
	phase, step := badStep(f.first, f.line)
	if f.hits != nil && f.line == 0 && (causekey.Key{Subject: f.hits[0].Subject}).OfFacts() {
		phase, step = finalSnapshot(f.first, f.hits[0].Subject)
	}
	if step == nil || !f.isCell() {
		return phase, f.ownLeak(step)
	}
	cell, single := f.hits[0].Cell, *step
	single.Text, single.References = cell.Call, nil
	if words := situation(cell); words != "" {
		single.Text += "\n(" + words + ")"
	}
	single.Want, single.Target = strings.Split(cell.Want, "\n"), &evidence.AnswerEntry{Lines: strings.Split(cell.Got, "\n")}
	if step.Oracle != nil {
		single.Oracle = &evidence.AnswerEntry{Lines: single.Want}
	}
	return phase, &single
}

// crashSteps returns the steps that a crash needs, or nil if they are not known.
func (f *finding) crashSteps() []string {
	if !f.fatal || f.hits[0].Of.Steps == "" {
		return nil
	}
	return firstItems(strings.Split(f.hits[0].Of.Steps, "\n"), maxDiffLines, func(step string) string {
		words := strings.Split(readable(step), " ")
		if gap := len(words) - 2*wordsAtEachEnd; gap > 2*wordsAtEachEnd {
			words = slices.Replace(words, wordsAtEachEnd, wordsAtEachEnd+gap, fmt.Sprintf("… (%d more arguments) …", gap))
		}
		return strings.Join(words, " ")
	})
}

// wordsAtEachEnd is how much is shown of a very long command.
const wordsAtEachEnd = 10

func (f *finding) isCell() bool { return f.hits != nil && f.hits[0].Cell.Call != "" }

// badStep returns the step on a line if it did not pass, and otherwise the step that decided the case.
func badStep(c *evidence.CaseEntry, line int) (*evidence.Phase, *evidence.StepEntry) {
	for i := range c.Phases {
		p := &c.Phases[i]
		for j := range p.Bad {
			if line > 0 && p.Bad[j].Line == line {
				return p, &p.Bad[j]
			}
		}
	}
	return c.FirstBad()
}

// finalSnapshot returns the final step with the given text, which is the snapshot or the counters at the end of a case and has no line. If that step
// has not failed, it returns the step that decided the case.
func finalSnapshot(c *evidence.CaseEntry, text string) (*evidence.Phase, *evidence.StepEntry) {
	for i := range c.Phases {
		p := &c.Phases[i]
		if j := slices.IndexFunc(p.Bad, func(s evidence.StepEntry) bool { return s.Line == 0 && s.Text == text }); j >= 0 {
			return p, &p.Bad[j]
		}
	}
	return c.FirstBad()
}

// isDocumented reports whether a campaign has found a bug that the table of documented bugs lists.
func (f *finding) isDocumented() bool {
	return f.ofCampaign && f.first.Bug != nil && f.first.Bug.Row != ""
}

// answeredLater reports whether the finding is a hang of the target that ended by itself.
func (f *finding) answeredLater() bool {
	_, step := f.step()
	return step != nil && step.Target != nil && step.Target.AnsweredLater
}

// place says where the finding first occurred, and in how many cases.
func (f *finding) place() string {
	line := f.line
	if _, step := f.step(); step != nil {
		line = step.Line
	}
	at := f.first.Place(line, "")
	if _, first := f.first.FirstBad(); first != nil && first.Line > 0 && first.Line < line {
		at += fmt.Sprintf(", after a difference at line %d", first.Line) // the case's progress line shows the earlier line
	}
	if f.count > 1 {
		at += fmt.Sprintf(", the first of %d cases", f.count)
	}
	return at
}

// hint names the known bug that the failures of a run resemble, if any.
func hint(s *evidence.Summary) string {
	if doc := s.Resembles(); doc != "" && s.Command == "run" {
		return "These failures resemble a known bug: " + doc
	}
	return ""
}

// remarks says what may explain the findings.
func remarks(s *evidence.Summary) string {
	var b strings.Builder
	for _, line := range s.OtherServers {
		b.WriteString(bold.Render(line) + "\n")
	}
	if hint := hint(s); hint != "" {
		b.WriteString(hint + "\n")
	}
	return b.String()
}

// isDifference reports whether the target has run, and has done something that the reference does otherwise.
func (f *finding) isDifference() bool {
	return f.class == verdict.Fail && !f.fatal && !f.notRun && !f.isAddition()
}

// conclusion sums up a run that did not pass, such as "2 new differences, in 3 of 17 cases".
func conclusion(s *evidence.Summary, list []finding) string {
	var parts []string
	if s.Bugs.Headline != "" { // the headline counts the bugs already
		list = slices.DeleteFunc(slices.Clone(list), func(f finding) bool { return f.isOfCollection() })
	}
	difference, unclear := "new difference", "inconclusive case"
	switch {
	case s.Witness == noReference:
		difference = "new bug"
	case s.BetweenReleases() || s.Campaign != nil:
		difference = "change"
	}
	if s.Campaign != nil {
		unclear = "unclear finding"
	}
	for _, k := range []struct {
		one, more string
		is        func(f *finding) bool
	}{
		{"crash or hang of the target", "crashes and hangs of the target", func(f *finding) bool { return f.fatal }},
		{"missing feature", "missing features", func(f *finding) bool { return f.evidence != "" }},
		{"set-up failure", "set-up failures", func(f *finding) bool { return f.notRun && f.evidence == "" && !f.isAddition() }},
		{difference, difference + "s", func(f *finding) bool { return f.isDifference() && f.word() != outcome.WordInherited }},
		{"inherited bug", "inherited bugs", func(f *finding) bool { return f.isDifference() && f.word() == outcome.WordInherited }},
		{"fault of the reference", "faults of the reference", func(f *finding) bool { return f.class == verdict.OracleFault }},
		{unclear, unclear + "s", func(f *finding) bool { return f.class == verdict.Unknown }},
	} {
		n := 0
		for i := range list {
			if k.is(&list[i]) {
				n++
			}
		}
		switch n {
		case 0:
		case 1:
			parts = append(parts, "1 "+k.one)
		default:
			parts = append(parts, fmt.Sprintf("%d %s", n, k.more))
		}
	}
	if n := countAdditions(list); n > 0 {
		parts = append(parts, plural.Of(n, "addition"))
	}
	if s.Campaign != nil {
		return strings.Join(parts, ", ")
	}
	bad := 0
	for i := range s.Cases {
		if s.Cases[i].Bad() {
			bad++
		}
	}
	return fmt.Sprintf("%s, in %d of %d cases", strings.Join(parts, ", "), bad, len(s.Cases))
}
