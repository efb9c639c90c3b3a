package evidence

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// outcomes adds up the outcomes of the cases.
func (s *Summary) outcomes() (sum outcome.Counts) {
	for i := range s.Cases {
		sum.Merge(s.Cases[i].outcomes())
	}
	return sum
}

// outcomes returns what a case adds to the exit code. A case without counts adds its verdict, so that it cannot pass unseen.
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

// forgive makes a case known that fails only for what the policy lets pass, and reports whether it did. It keeps only the causes that a
// baseline accepts, or is about to.
func (c *CaseEntry) forgive(p outcome.Policy) bool {
	if p.ReferenceKind != refkind.OtherBuild || !c.Bad() {
		return false
	}
	if code := c.outcomes().ExitCode(p); code == outcome.ExitDifferent || code == outcome.ExitInconclusive {
		return false
	}
	c.Verdict, c.NotRun, c.FailsAsNotRun = verdict.Known, false, false
	c.Causes = slices.DeleteFunc(slices.Clone(c.Causes), func(key string) bool { return !c.accepts(key) })
	return true
}

func (c *CaseEntry) accepts(key string) bool {
	return slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Key == key && d.Known != "" && d.Outcome == "" })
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
		for _, r := range c.ruled() {
			at := slices.IndexFunc(out, func(o Ruled) bool { return o.Fixed == r.Fixed && o.Title == r.Title })
			if at < 0 {
				at, out = len(out), append(out, r)
			}
			if !slices.Contains(out[at].Cases, c) {
				out[at].Cases = append(out[at].Cases, c)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Ruled) int {
		if a.Fixed != b.Fixed {
			return map[bool]int{true: 1, false: -1}[a.Fixed]
		}
		return len(b.Cases) - len(a.Cases)
	})
	return out
}

func isRuledFailure(c verdict.Cause) bool {
	return c.Outcome.IsInherited() || c.Outcome == outcome.Fixed
}

// ruled returns the inherited and fixed faults of a case. It has more than one only if two builds have gone on after the first.
func (c *CaseEntry) ruled() (out []Ruled) {
	for _, d := range c.Differences {
		if d.Outcome != "" || d.Key == Withheld && !unproven(d) && !c.Outcomes.Has(outcome.Sighted) {
			out = append(out, Ruled{Fixed: d.Outcome.IsFixed() || d.Outcome == "" && c.Outcomes.Has(outcome.Retried), Title: faultTitle(d)})
		}
	}
	if out != nil || c.Ruling == "" {
		return out
	}
	title, _, _ := strings.Cut(c.Cause, "\n")
	for _, d := range c.Differences {
		if c.Ruling == outcome.FixedAnswer && d.Bug != "" {
			title = "bug " + d.Bug
		} else if c.Ruling != outcome.FixedAnswer && causekey.Parse(d.Key).Kind != causekey.Divergence {
			title = faultTitle(d)
		}
	}
	return []Ruled{{Fixed: c.Ruling.IsFixed(), Title: title}}
}

// faultTitle names a fault without the side that it was seen on, and without the input before it.
func faultTitle(d verdict.Cause) string {
	if d.Key == Withheld {
		return outcome.Shipped
	}
	if strings.HasSuffix(d.Title, failure.WritesHang) {
		return "hang: " + failure.WritesHang
	}
	key := causekey.Parse(d.Key)
	switch key.Kind = strings.TrimPrefix(strings.TrimPrefix(key.Kind, "oracle-"), "target-"); key.Kind {
	case "hang":
		key.Kind = "" // the subject says so
	case "corrupt":
		key.Kind = "invariant"
	}
	if strings.HasPrefix(key.Subject, key.Kind+" ") { // as in "crash in f", of a report that names no signal
		key.Kind = ""
	}
	key.After = ""
	return strings.TrimSpace(key.String())
}
