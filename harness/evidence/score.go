package evidence

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Score counts the cases of one profile. Each case is in one of the five counts.
type Score struct {
	Profile string `json:"profile"`
	Passed  int    `json:"passed"`
	// Known cases show only accepted differences.
	Known int `json:"known"`
	// Failed includes the cases that are inconclusive because of the oracle.
	Failed int `json:"failed"`
	// NotRun cases need a feature that the target lacks, or their set-up failed.
	NotRun int `json:"not_run"`
	// Skipped cases were left out for a reason that is not the target's.
	Skipped int `json:"skipped"`
	// Next is what to implement next: the cause that stops the most cases, then the most severe, then the most frequent. It is never an
	// intended difference, a fault of the oracle, or something that the topology hook replaces. NextCases is the number of its cases.
	Next      string `json:"next,omitempty"`
	NextCases int    `json:"next_cases,omitempty"`
}

// scores returns the score of each profile that has cases.
func scores(cases []CaseEntry) []Score {
	var out []Score
	for _, name := range profile.Names() {
		s, shows, stops := Score{Profile: name}, map[string]int{}, map[string]int{}
		for i := range cases {
			if c := &cases[i]; c.Profile == name {
				s.add(c)
				for _, key := range c.Causes {
					if c.canFix(key) {
						shows[key]++
						if c.isStoppedBy(key) {
							stops[key]++
						}
					}
				}
			}
		}
		if len(shows) > 0 {
			s.Next = slices.MinFunc(slices.Collect(maps.Keys(shows)), func(a, b string) int {
				return cmp.Or(stops[b]-stops[a], causekey.Order(a)-causekey.Order(b), shows[b]-shows[a], cmp.Compare(a, b))
			})
			s.NextCases = shows[s.Next]
		}
		if s != (Score{Profile: name}) {
			out = append(out, s)
		}
	}
	return out
}

// canFix reports whether a cause of the case is for the target's author to fix.
func (c *CaseEntry) canFix(key string) bool {
	return !causekey.OfOracle(causekey.Parse(key).Kind) &&
		!slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Key == key && (d.Replaced || d.Intended) })
}

// isStoppedBy reports whether a cause has kept the rest of the case from being compared.
func (c *CaseEntry) isStoppedBy(key string) bool {
	if !c.NotRun && c.Outcomes.Steps[outcome.AfterFailure]+c.Outcomes.Steps[outcome.AfterExcuse] == 0 {
		return false
	}
	return slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Key == key && d.Line == c.Differences[len(c.Differences)-1].Line })
}

func (s *Score) add(c *CaseEntry) {
	switch {
	case c.NotRun:
		s.NotRun++
	case c.Verdict == verdict.Pass:
		s.Passed++
	case c.Verdict == verdict.Known:
		s.Known++
	case c.Verdict == verdict.Skip:
		s.Skipped++
	default:
		s.Failed++
	}
}
