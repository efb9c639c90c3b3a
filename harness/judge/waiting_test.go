package judge

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestWhichReturnConfirms(t *testing.T) {
	once := register.Counts{Runs: 15, Hits: 1}
	for name, row := range map[string]struct {
		tally Tally
		seen  Observation
		want  Ruling
	}{
		"a first sighting":           {Tally{Ruling: Unconfirmed, Runs: 9}, Observation{}, Unconfirmed},
		"a return":                   {Tally{Ruling: Unconfirmed, Runs: 9}, Observation{Waited: once}, Confirmed},
		"one between two builds":     {Tally{Ruling: Rare, Runs: 24}, Observation{Waited: once}, Confirmed},
		"the reference has it too":   {Tally{Ruling: Unconfirmed, Runs: 300, Hits: 9, Shared: 1}, Observation{Waited: once}, Unconfirmed},
		"the reference varies":       {Tally{Ruling: Noise, Runs: 3, Noise: 1}, Observation{Waited: once}, Noise},
		"no time for the reference":  {Tally{Ruling: Unconfirmed, OutOfTime: true}, Observation{Waited: once}, Unconfirmed},
		"a measurement":              {Tally{Ruling: Unconfirmed, Runs: 9, Hits: 3}, Observation{Waited: once, Duty: KeepUp}, Unconfirmed},
		"one whose hits have summed": {Tally{Ruling: Unconfirmed, Runs: 9, Hits: 4}, Observation{Waited: once, Duty: KeepUp}, Confirmed},
	} {
		got := Trial{Tally: row.tally, Table: Table{Observation: row.seen}}.ForCollection()
		if got.Ruling != row.want || got.Returned != (row.want == Confirmed) || got.Runs != row.tally.Runs+row.seen.Waited.Runs {
			t.Errorf("%s: %+v", name, got.Tally)
		}
	}
}

func TestHowAWaitEnds(t *testing.T) {
	for w, want := range map[Wait]outcome.Outcome{
		{Runs: WaitingRuns}:                 outcome.Lapsed,
		{Earlier: WaitingRuns - 1, Runs: 1}: outcome.Lapsed,
		{Runs: 1, OutOfTime: true}:          outcome.Unconfirmed,
		{Earlier: 1, OutOfTime: true}:       outcome.Stopped,
		{}:                                  outcome.Undecided,
	} {
		if got := w.Outcome(); got != want {
			t.Errorf("%+v: %s, want %s", w, got, want)
		}
	}
}
