package report

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file gives each case and finding one of the seven words of package outcome.

// wordOf returns the word of a case's result, such as same or changed.
func wordOf(c *evidence.CaseEntry) outcome.Word {
	switch {
	case c.Ruling != "" && !c.Outcomes.Has(outcome.Different):
		return c.Ruling.Word()
	case c.Verdict == verdict.Skip || c.Outcomes.Has(outcome.Unfinished) || c.Outcomes.Has(outcome.TargetLacks):
		return outcome.WordNotCompared
	case c.Verdict == verdict.Known:
		return excuseOf(c)
	case c.Verdict == verdict.Pass && didNotRepeat(c):
		return outcome.WordUnclear
	}
	return wordOfVerdict(c.Verdict)
}

// wordOfVerdict returns the word for a verdict alone. It is for things that have no outcomes, such as a phase of a case.
func wordOfVerdict(v verdict.Verdict) outcome.Word { return v.Outcome().Word() }

// stepsAndEnd returns the outcomes that decide a case: those of its steps and of its final state.
func stepsAndEnd(c *evidence.CaseEntry) (all outcome.Tally) {
	all.Merge(c.Outcomes.Steps)
	all.Merge(c.Outcomes.Ends)
	return all
}

// excuseOf returns the word, such as accepted, for a case that passes although something has differed in it.
func excuseOf(c *evidence.CaseEntry) outcome.Word {
	counts := stepsAndEnd(c).ByWord()
	for _, w := range []outcome.Word{outcome.WordAccepted, outcome.WordInherited, outcome.WordUnclear, outcome.WordSame, outcome.WordNotCompared} {
		if counts[w] > 0 {
			return w
		}
	}
	return outcome.WordAccepted
}

// didNotRepeat reports whether a case has gone wrong, and then hardly ever again.
func didNotRepeat(c *evidence.CaseEntry) bool {
	for o := range stepsAndEnd(c) {
		if o.Rule().FlakyExit != 0 {
			return true
		}
	}
	return false
}

// reasonOf says plainly why a case's result has its word, such as unclear. It is empty if the word says it all.
func reasonOf(c *evidence.CaseEntry, w outcome.Word) string {
	for _, tally := range []outcome.Tally{c.Outcomes.Ends, c.Outcomes.Steps} {
		for _, r := range outcome.All() {
			if r.Word == w && tally[r.Outcome] > 0 {
				return r.Reason
			}
		}
	}
	return ""
}

// casesByWord counts the cases of a run, with those that it did not get to.
func casesByWord(s *evidence.Summary) outcome.ByWord {
	counts := outcome.ByWord{outcome.WordNotCompared: len(s.NotRun)}
	for i := range s.Cases {
		counts[wordOf(&s.Cases[i])]++
	}
	return counts
}

// wordsIn returns the words of a result, such as same and changed, that the cases of a run have.
func wordsIn(s *evidence.Summary) []outcome.Word {
	counts := casesByWord(s)
	return slices.DeleteFunc(outcome.Words(), func(w outcome.Word) bool { return counts[w] == 0 })
}

func (f *finding) word() outcome.Word {
	switch {
	case f.class == verdict.Known:
		return outcome.WordAccepted
	case f.notRun:
		return outcome.WordNotCompared
	case f.isRuled():
		return f.first.Ruling.Word()
	}
	return wordOfVerdict(f.class)
}

// label returns the heading of a finding, such as "CHANGED (TARGET-CRASH)": its word, and the kind of failure if it is worse than a difference. A
// campaign without a reference says "NEW", and one with --bugs gives the bug's status.
func (f *finding) label() string {
	word := string(f.word())
	if f.word() == outcome.WordChanged && f.first.Bug != nil && f.first.Bug.Status != "" {
		word = f.first.Bug.Status
	} else if f.word() == outcome.WordChanged && f.alone {
		word = "new"
	}
	if f.fatal && f.word() != outcome.WordInherited {
		word += " (" + f.hits[0].Of.Kind + ")"
	}
	return strings.ToUpper(word)
}

// meaning explains the word of a finding for which the target is not simply to blame, such as inherited. It is empty for any other finding.
func (f *finding) meaning() string {
	switch w := f.word(); w {
	case outcome.WordUnclear:
		if f.class == verdict.OracleFault {
			return outcome.ReferenceFails.Rule().Reason
		}
		return reasonOf(f.first, w)
	case outcome.WordInherited, outcome.WordFixed:
		return w.Meaning()
	}
	return ""
}
