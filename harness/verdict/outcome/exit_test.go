package outcome_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func TestExitCodeOfAnEnding(t *testing.T) {
	ended := func(o outcome.Outcome) *outcome.Counts { return &outcome.Counts{Ends: outcome.Tally{o: 1}} }
	equal, different, unclear, skipped := ended(outcome.Equal), ended(outcome.Different), ended(outcome.Unconfirmed), ended(outcome.Skipped)
	manyRare, twoBuilds := &outcome.Counts{Steps: outcome.Tally{outcome.Equal: 99, outcome.Rare: 6}}, outcome.Policy{ReferenceKind: refkind.OtherBuild}
	for name, row := range map[string]struct {
		ending outcome.Ending
		want   int
	}{
		"equal cases":                          {outcome.Ending{Cases: equal}, 0},
		"a difference":                         {outcome.Ending{Cases: different}, 1},
		"an unconfirmed difference":            {outcome.Ending{Cases: unclear}, 2},
		"only skipped cases":                   {outcome.Ending{Cases: skipped}, 3},
		"no case":                              {outcome.Ending{Cases: new(outcome.Counts)}, 3},
		"no case in a shard":                   {outcome.Ending{Cases: new(outcome.Counts), EmptyShard: true}, 0},
		"an error in an empty shard":           {outcome.Ending{Cases: new(outcome.Counts), EmptyShard: true, Incomplete: true}, 3},
		"a campaign without an input":          {outcome.Ending{Inputs: new(outcome.Counts)}, 3},
		"too many excuses in a run":            {outcome.Ending{Cases: manyRare, Policy: twoBuilds}, 2},
		"a campaign limits them by itself":     {outcome.Ending{Inputs: manyRare, Policy: twoBuilds}, 0},
		"a stale baseline":                     {outcome.Ending{Cases: equal, StaleBaseline: true}, 1},
		"a stale baseline in a stopped run":    {outcome.Ending{Cases: equal, StaleBaseline: true, Incomplete: true}, 1},
		"a stale baseline in an unclear run":   {outcome.Ending{Cases: unclear, StaleBaseline: true}, 2},
		"a stale baseline and a stopped shard": {outcome.Ending{Earlier: []int{3}, StaleBaseline: true}, 1},
		"an untested new command":              {outcome.Ending{Cases: equal, Unreached: true}, 1},
		"a failed check":                       {outcome.Ending{FailedCheck: true, Incomplete: true}, 1},
		"an undecided check":                   {outcome.Ending{UndecidedCheck: true, Incomplete: true}, 2},
		"a stopped run":                        {outcome.Ending{Cases: equal, Incomplete: true}, 3},
		"a difference before the stop":         {outcome.Ending{Cases: different, Incomplete: true}, 1},
		"a difference during a shortage":       {outcome.Ending{Cases: different, Shortage: true}, 3},
		"a failure of shared code":             {outcome.Ending{Earlier: []int{3}, Shortage: true, SharedCodeFailed: true}, 1},
		"the worst shard":                      {outcome.Ending{Earlier: []int{0, 3, 2}}, 2},
		"a failed shard outweighs the others":  {outcome.Ending{Cases: unclear, Earlier: []int{3, 1}}, 1},
	} {
		if got := outcome.ExitCode(row.ending); got != row.want {
			t.Errorf("%s: exit code %d, want %d", name, got, row.want)
		}
	}
}
