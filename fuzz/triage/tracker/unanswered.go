package tracker

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// This file reads the case of a finding that triage has not run to its end, for example because --fail-fast came first. The steps that did not run
// have empty blocks, which must not be taken for the reference's answers.

// These begin the comments of a finding's case. Only an unconfirmed finding has the first.
const (
	NotConfirmed = "Not confirmed: "
	FoundBy      = "Found by slotdiff fuzz"
)

// IsOfFuzzer reports whether the comments of a case say that a fuzzer has found it.
func IsOfFuzzer(c *scenario.Case) bool { return hasComment(c, FoundBy) }

func hasComment(c *scenario.Case, prefix string) bool {
	return slices.ContainsFunc(c.Comments, func(line string) bool { return strings.HasPrefix(line, prefix) })
}

// MarkUnanswered sets [scenario.Step].Unanswered in the case of a finding or a bug. If only the last block of a confirmed finding is empty, then that
// is the reference's answer.
func MarkUnanswered(c *scenario.Case) {
	steps := c.StepList()
	first := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Expect == nil })
	if first == len(steps)-1 && !hasComment(c, NotConfirmed) {
		return
	}
	for _, st := range steps {
		st.Unanswered = st.Expect == nil
	}
}
