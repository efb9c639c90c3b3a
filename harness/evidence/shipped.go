package evidence

import (
	"maps"
	"os"
	"slices"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// A crash or a hang that the reference has too has shipped, and may be a vulnerability. What a CI job publishes only counts those.

// ShippedVariable overrides that. With "show", nothing is withheld. With any other word, such as "omit", they are withheld from the run
// directory too.
const ShippedVariable = "SLOTDIFF_SHIPPED_CRASHES"

// Withheld stands for the title and the cause of such a crash.
const Withheld = "a crash or hang that has shipped"

// HidesShipped reports whether they are withheld from an output. public is set for one that only a CI job has.
func HidesShipped(public bool) bool {
	return os.Getenv(ShippedVariable) != "show" && (public || Pipeline() != "" || OmitsShipped())
}

// OmitsShipped reports whether they are withheld from the run directory.
func OmitsShipped() bool { return !slices.Contains([]string{"", "show"}, os.Getenv(ShippedVariable)) }

// Shipped reports whether a cause with a ruling, which may be empty, is such a crash.
func Shipped(key string, ruling outcome.Outcome) bool {
	k := causekey.Parse(key)
	return causekey.SeverityOf(key) == causekey.Crash && (ruling.IsInherited() || ruling.IsFixed() || causekey.OfOracle(k.Kind))
}

// WithoutShipped returns a copy of the summary that only counts them.
func (s *Summary) WithoutShipped() *Summary {
	out, shown := *s, map[string]bool{}
	out.Cases, out.Unsteady = slices.Clone(s.Cases), maps.Clone(s.Unsteady)
	hidden := map[string]bool{}
	for i := range out.Cases {
		c := &out.Cases[i]
		if name, keys := c.Case, c.Causes; c.Withhold() {
			delete(out.Unsteady, name)
			for _, key := range keys {
				hidden[key] = true
			}
		}
		for _, key := range c.Causes {
			shown[key] = true
		}
	}
	out.Causes = slices.DeleteFunc(slices.Clone(s.Causes), func(e CauseEntry) bool { return hidden[e.Cause] && !shown[e.Cause] })
	return &out
}

// Withhold removes such crashes from a case, and reports whether it had any. The case loses its name and its steps, unless it also shows
// something new.
func (c *CaseEntry) Withhold() bool {
	var kept, marks []Difference
	lines, news := map[int]bool{}, false
	for _, d := range c.Differences {
		ruling := d.Ruling
		if ruling == "" && !c.Outcomes.Has(outcome.Different) {
			ruling = c.Ruling
		}
		if Shipped(d.Cause, ruling) {
			marks, lines[d.Line] = append(marks, Difference{Cause: Withheld, Ruling: ruling}), true
		} else {
			kept, news = append(kept, d), news || d.New || !d.Known && c.Outcomes.Has(outcome.Different)
		}
	}
	if marks == nil {
		return false
	}
	if !news {
		*c = CaseEntry{
			Case: "withheld/" + digest([]byte(c.Case))[:12], Scenario: contract.NoScenario, Mode: c.Mode, Seed: c.Seed, Verdict: c.Verdict,
			Profile: c.Profile, Outcomes: c.Outcomes, Ruling: c.Ruling, Cause: Withheld, Differences: marks, Artifacts: []string{}, Phases: []Phase{},
		}
		return true
	}
	c.Differences, c.Artifacts, c.Phases = append(kept, marks...), []string{}, slices.Clone(c.Phases)
	c.Causes = slices.DeleteFunc(slices.Clone(c.Causes), func(key string) bool {
		return !slices.ContainsFunc(kept, func(d Difference) bool { return d.Cause == key })
	})
	for i := range c.Phases {
		c.Phases[i].Bad = slices.DeleteFunc(slices.Clone(c.Phases[i].Bad), func(st StepEntry) bool {
			return lines[st.Line] && !slices.ContainsFunc(kept, func(d Difference) bool { return d.Line == st.Line })
		})
	}
	return true
}
