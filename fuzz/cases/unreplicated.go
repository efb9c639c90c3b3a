package cases

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// holdUnreplicated removes and counts the mutated cases in which a known bug may keep a write from the reference's replica. A correct target's
// replica would get that write, and so would seem to differ.
func holdUnreplicated(chains []*caserun.Chain, reference bugs.Detectors) []*caserun.Chain {
	for _, ch := range chains {
		ch.Mutants = slices.DeleteFunc(ch.Mutants, func(c *scenario.Case) bool {
			bug := missedByReplica(c, reference)
			if bug != "" {
				ch.Held.Add(&campaign.Stats{Held: map[string]uint64{bug: 1}})
			}
			return bug != ""
		})
	}
	return chains
}

// missedByReplica returns the known bug by which a replica in the case may miss a write, or "". It ignores the bug that empty consumers are not
// replicated, whose predicate matches every read by a consumer. That bug's row in the table of known bugs accepts the difference instead.
func missedByReplica(c *scenario.Case, reference bugs.Detectors) string {
	steps := c.StepList()
	if len(caserun.ActorsOf(c, "node")) < 2 || !slices.ContainsFunc(steps, makesReplica) {
		return ""
	}
	for _, st := range steps {
		for _, bug := range reference.Unreplicated(bugs.Argv(st)) {
			if bug != bugs.EmptyConsumerIsNotReplicated {
				return bug
			}
		}
	}
	return ""
}

func makesReplica(st *scenario.Step) bool {
	startsAsReplica := func(confLine string) bool { return strings.Contains(confLine, "myself,slave") }
	return strings.Contains(strings.ToUpper(st.Text()), "CLUSTER REPLICATE") || slices.ContainsFunc(st.Input, startsAsReplica)
}
