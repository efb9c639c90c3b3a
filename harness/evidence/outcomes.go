package evidence

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// outcomes adds up the outcomes of the cases.
func (s *Summary) outcomes() (sum outcome.Counts) {
	for i := range s.Cases {
		sum.Merge(s.Cases[i].outcomes())
	}
	return sum
}

// outcomes falls back on the verdict in the summary of an earlier release.
func (c *CaseEntry) outcomes() outcome.Counts {
	switch {
	case c.Outcomes.Ends != nil:
		return c.Outcomes
	case c.FailsAsNotRun:
		return outcome.Counts{Ends: outcome.Tally{outcome.TargetLacks: 1}}
	}
	return outcome.Counts{Ends: outcome.Tally{c.Verdict.Outcome(): 1}}
}

// CountStopped adds the cases in NotRun, which have that many steps, to the outcomes.
func (s *Summary) CountStopped(steps int) {
	s.NotRunSteps = steps
	s.Outcomes.Steps.Add(outcome.Stopped, steps)
	s.Outcomes.Ends.Add(outcome.Stopped, len(s.NotRun))
}

// forgive makes a case known that fails only for what the policy lets pass, and reports whether it did. Its causes are then no findings.
func (c *CaseEntry) forgive(p outcome.Policy) bool {
	if !p.OnlyNew || !c.Bad() || c.outcomes().ExitCode(p) != outcome.ExitOK {
		return false
	}
	c.Verdict, c.NotRun, c.FailsAsNotRun, c.Causes = verdict.Known, false, false, nil
	return true
}

// Ruled is a fault that is inherited or fixed, with the cases that show it.
type Ruled struct {
	Fixed bool
	// Title is the same for cases that fail in the same way.
	Title string
	Cases []*CaseEntry
}

// Ruled lists the inherited faults and then the fixed ones, the most frequent first.
func (s *Summary) Ruled() (out []Ruled) {
	for i := range s.Cases {
		c := &s.Cases[i]
		if c.Ruling == "" {
			continue
		}
		r := Ruled{Fixed: c.Ruling.IsFixed(), Title: c.ruledTitle()}
		at := slices.IndexFunc(out, func(o Ruled) bool { return o.Fixed == r.Fixed && o.Title == r.Title })
		if at < 0 {
			at, out = len(out), append(out, r)
		}
		out[at].Cases = append(out[at].Cases, c)
	}
	slices.SortStableFunc(out, func(a, b Ruled) int {
		if a.Fixed != b.Fixed {
			return map[bool]int{true: 1, false: -1}[a.Fixed]
		}
		return len(b.Cases) - len(a.Cases)
	})
	return out
}

// ruledTitle names the fault of an inherited or fixed case without the side that it was seen on, and without the input before it.
func (c *CaseEntry) ruledTitle() string {
	for _, d := range slices.Backward(c.Differences) {
		key := causekey.Parse(d.Cause)
		if c.Ruling == outcome.FixedAnswer && d.Bug != "" {
			return "bug " + d.Bug
		} else if c.Ruling != outcome.FixedAnswer && key.Kind != causekey.Divergence {
			switch kind := strings.TrimPrefix(strings.TrimPrefix(key.Kind, "oracle-"), "target-"); kind {
			case "hang":
				key.Kind = "" // the subject says so
			case "corrupt":
				key.Kind = "invariant"
			default:
				key.Kind = kind
			}
			key.After = ""
			return strings.TrimSpace(key.String())
		}
	}
	title, _, _ := strings.Cut(c.Cause, "\n")
	return title
}
