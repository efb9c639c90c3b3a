package evidence

import (
	"math"

	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Suspicion scores each reason code by how strongly the results of a run implicate it.
type Suspicion map[string]float64

// Suspect estimates which contract row is broken. One bug fails cases of many rows, so it weighs two things: which row fails more than its
// share, and the rows of the known faults that fail the same cases.
func Suspect(cases []CaseEntry) Suspicion { return suspect(cases, matches(cases)) }

func suspect(cases []CaseEntry, matches []diagnose.Match) Suspicion {
	ran, s := map[string]float64{}, Suspicion{}
	for i := range cases {
		if sc, ok := contract.ScenarioByID(contract.Short(cases[i].Scenario)); ok {
			ran[sc.Reason]++
			if cases[i].differs() {
				s[sc.Reason]++
			}
		}
	}
	top := 0.0
	for reason := range s {
		s[reason] /= math.Sqrt(ran[reason])
		top = max(top, s[reason])
	}
	for reason := range s {
		s[reason] /= top
	}
	for _, m := range matches {
		sc, _ := contract.ScenarioByID(m.Scenario)
		s[sc.Reason] += weight(m.Similarity)
	}
	return s
}

// differs reports whether the target gave an answer that is not accepted, in the set-up of the case or after it.
func (c *CaseEntry) differs() bool {
	return c.Verdict == verdict.Fail || c.FailsAsNotRun && len(c.Phases) > 0
}

// weight is what a known fault adds to the score of its row; the row that fails most starts at 1. A close match outweighs many loose ones.
// TestFirstCauseOfASeverityNamesTheRow measures the effect of the constants.
func weight(similarity float64) float64 { return 4*similarity + 20*math.Pow(similarity, 4) }

// Resembles describes the known fault that fails nearly the same cases in the same way, or returns "" if there is none.
func (s *Summary) Resembles() string {
	const alike = 0.7
	list := matches(s.Cases)
	if len(list) == 0 || list[0].Similarity < alike || len(list) > 1 && list[1].Similarity == list[0].Similarity {
		return ""
	}
	return list[0].Doc
}

// firstGeneral returns the general key of the first cause, which identifies a failure in the fault dictionary.
func (c *CaseEntry) firstGeneral() string {
	if len(c.Differences) > 0 && c.Differences[0].General != "" {
		return c.Differences[0].General
	}
	return c.Causes[0]
}

func matches(cases []CaseEntry) []diagnose.Match {
	run, failed := diagnose.Symptoms{}, false
	for i := range cases {
		switch c := &cases[i]; {
		case len(c.Makes) > 0: // the dictionary has no mixed cases
		case c.differs() && len(c.Causes) > 0:
			run[c.Case], failed = diagnose.Digest(c.firstGeneral()), true
		case c.Verdict == verdict.Pass && run[c.Case] == "": // it may have failed in the other mode
			run[c.Case] = ""
		}
	}
	if !failed {
		return nil
	}
	return diagnose.Builtin().Matches(run)
}
