package outcome_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func TestDoubt(t *testing.T) {
	const equal, lost, rare, floor, unstable = outcome.Equal, outcome.ReferenceStops, outcome.Rare, "less than 90 %", "less stable"
	for name, row := range map[string]struct {
		steps    outcome.Tally
		rareEnds int
		doubt    string
		exit     int
	}{
		"at the floor":                 {outcome.Tally{equal: 900, lost: 100}, 0, "", outcome.ExitOK},
		"under the floor":              {outcome.Tally{equal: 899, lost: 101}, 0, floor, outcome.ExitInconclusive},
		"missing features do not hurt": {outcome.Tally{equal: 90, lost: 10, outcome.ReferenceLacks: 500}, 0, "", outcome.ExitOK},
		"missing features do not help": {outcome.Tally{equal: 89, lost: 11, outcome.ReferenceLacks: 500}, 0, floor, outcome.ExitInconclusive},
		"a difference outweighs it":    {outcome.Tally{outcome.Different: 1, lost: 99}, 0, floor, outcome.ExitDifferent},
		"five rare in a small run":     {outcome.Tally{equal: 9, rare: 5}, 0, "", outcome.ExitOK},
		"six in a large one":           {outcome.Tally{equal: 99999, rare: 6}, 0, unstable, outcome.ExitInconclusive},
		"final states count":           {outcome.Tally{equal: 999, rare: 5}, 1, unstable, outcome.ExitInconclusive},
		"other noise allows no more":   {outcome.Tally{equal: 9, rare: 6, outcome.Varies: 9, outcome.Retried: 9}, 0, unstable, outcome.ExitInconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			c, p := outcome.Counts{Steps: row.steps}, outcome.Policy{ReferenceKind: refkind.OtherBuild}
			c.Ends.Add(rare, row.rareEnds)
			c.Ends.Add(equal, 1)
			if got := c.Doubt(p); (got == "") != (row.doubt == "") || !strings.Contains(got, row.doubt) || c.RunExitCode(p) != row.exit {
				t.Errorf("exit %d and %q, want exit %d and %q", c.RunExitCode(p), got, row.exit, row.doubt)
			}
			if got := c.Doubt(outcome.Policy{}); got != "" {
				t.Errorf("without --new: %q", got)
			}
		})
	}
}
