package outcome_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

func TestExitCodeOfAnEnding(t *testing.T) {
	type ending = outcome.Ending
	ended := func(o outcome.Outcome) *outcome.Counts { return &outcome.Counts{Ends: outcome.Tally{o: 1}} }
	equal, different, unclear, skipped := ended(outcome.Equal), ended(outcome.Different), ended(outcome.Unconfirmed), ended(outcome.Skipped)
	manyRare, twoBuilds := &outcome.Counts{Steps: outcome.Tally{outcome.Equal: 99, outcome.Rare: 6}}, outcome.Policy{OnlyNew: true}
	for name, row := range map[string]struct {
		ending ending
		want   int
	}{
		"equal cases":                         {ending{Cases: equal}, 0},
		"a difference":                        {ending{Cases: different}, 1},
		"an unconfirmed difference":           {ending{Cases: unclear}, 2},
		"only skipped cases":                  {ending{Cases: skipped}, 3},
		"no case":                             {ending{Cases: new(outcome.Counts)}, 3},
		"no case in a shard":                  {ending{Cases: new(outcome.Counts), EmptyShard: true}, 0},
		"an error in an empty shard":          {ending{Cases: new(outcome.Counts), EmptyShard: true, Incomplete: true}, 3},
		"a campaign without an input":         {ending{Inputs: new(outcome.Counts)}, 3},
		"too many excuses in a run":           {ending{Cases: manyRare, Policy: twoBuilds}, 2},
		"a campaign limits them by itself":    {ending{Inputs: manyRare, Policy: twoBuilds}, 0},
		"a stale baseline":                    {ending{Cases: equal, StaleBaseline: true}, 1},
		"a stale baseline in a stopped run":   {ending{Cases: equal, StaleBaseline: true, Incomplete: true}, 1},
		"a stale baseline in an unclear run":  {ending{Cases: unclear, StaleBaseline: true}, 2},
		"an untested new command":             {ending{Cases: equal, Unreached: true}, 1},
		"a failed check":                      {ending{FailedCheck: true, Incomplete: true}, 1},
		"an undecided check":                  {ending{UndecidedCheck: true, Incomplete: true}, 2},
		"a stopped run":                       {ending{Cases: equal, Incomplete: true}, 3},
		"a difference before the stop":        {ending{Cases: different, Incomplete: true}, 1},
		"a difference during a shortage":      {ending{Cases: different, Shortage: true}, 3},
		"a failure of shared code":            {ending{Earlier: []int{3}, Shortage: true, SharedCodeFailed: true}, 1},
		"the worst shard":                     {ending{Earlier: []int{0, 3, 2}}, 2},
		"a failed shard outweighs the others": {ending{Cases: unclear, Earlier: []int{3, 1}}, 1},
	} {
		if got := outcome.ExitCode(row.ending); got != row.want {
			t.Errorf("%s: exit code %d, want %d", name, got, row.want)
		}
	}
}
