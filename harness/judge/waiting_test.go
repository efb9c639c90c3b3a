package judge

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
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

func TestWhichSightingsConfirmWithoutARerun(t *testing.T) {
	const check = failure.Signature("invariant replies differ")
	tried, untried := Sighting{Runs: 9}, Sighting{Untried: true}
	for name, row := range map[string]struct {
		signature failure.Signature
		own       Sighting
		others    []Sighting
		want      bool
		outcome   outcome.Outcome
	}{
		"one":                          {check, tried, nil, false, ""},
		"two":                          {check, tried, []Sighting{untried}, true, ""},
		"a crash of a killed campaign": {failure.Crash("in f"), Sighting{Untried: true, Fatal: true}, nil, true, outcome.Unasked},
		"the reference has had it":     {check, tried, []Sighting{{OnReference: true}}, false, ""},
		"two silent servers":           {failure.Hang, tried, []Sighting{tried}, false, ""},
		"two slow measurements":        {check, Sighting{Hits: 1, Runs: 9}, []Sighting{{Hits: 2, Runs: 9}}, false, ""},
	} {
		if tally, o, ok := BySightings(row.signature, row.own, row.others, true); ok != row.want || o != row.outcome || ok != (tally.Ruling == Confirmed) {
			t.Errorf("%s: %+v, %q, %v", name, tally, o, ok)
		}
	}
}
