package runner

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/plan"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// Needs returns the capabilities that a case requires of a driver: those in its header and those that its verbs imply.
func Needs(c *scenario.Case) (oracle.Capabilities, error) { return plan.Capabilities(verb.Parse(c)) }

// unmetNeed describes what the case needs and a side lacks, or returns "". Needs that a verb implies (a kill step needs a process that the
// harness owns) do not have to be in the header.
func (r *run) unmetNeed() (need string, reason outcome.Outcome) {
	c := r.c
	needs, err := plan.Capabilities(c)
	if err != nil {
		return err.Error(), outcome.Unavailable
	}
	if r.cfg.tls != nil && c.Declared.Plaintext {
		return "a run without --tls", outcome.Unavailable
	}
	if many := r.cfg.drivers().TooMany(c.Case); many != "" {
		return many, outcome.Unavailable
	}
	if r.cfg.Oracle == nil && r.traits.Mixed {
		return "a live reference, because the case mixes Redis and the target in one cluster", outcome.Unavailable
	}
	if r.cfg.Oracle == nil && c.Unrecorded != "" && c.UnrecordedFrom == 0 {
		return "recorded answers: " + c.Unrecorded, compare.Unrecorded(c)
	}
	if missing := plan.MissingAddress(c); missing != "" {
		return missing, outcome.Unavailable
	}
	if r.foreign && c.UnrecordedFrom == 0 && c.Inconsistent {
		return compare.StableAnswers(r.cfg.Oracle.Identity()), outcome.Unstable
	}
	for _, s := range r.setUp {
		if missing := s.Driver.Capabilities().Missing(needs); missing != 0 {
			return fmt.Sprintf("%s, which %s (%s) does not have", missing, s.Driver.Identity().Short(), s.Driver.Identity().How), outcome.Unavailable
		}
	}
	return "", ""
}

// holds reports whether every condition of a step is true of every side. A
// condition is the name of a capability or a feature.
func (r *run) holds(conds []scenario.Cond) bool {
	for _, c := range conds {
		need, f, err := verb.ParseNeed(c.Name)
		if err != nil {
			return false // Check has already rejected the case
		}
		lacks := func(s execute.SideConfig) bool { return !s.Driver.Capabilities().Has(need) || s.Server.Lacks&f != 0 }
		if slices.ContainsFunc(r.setUp, lacks) != c.Not {
			return false
		}
	}
	return true
}
