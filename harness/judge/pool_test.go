package judge_test

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// tried is a trial of the crash f on one input. Each side shows what its script says; see nth. g is another crash, and ? a run that ends early.
type tried struct {
	input, reference, target string
	want                     judge.Ruling
}

func (tc tried) in(ctx context.Context, r register.Register, p judge.Policy) judge.Trial {
	shown := map[string]judge.Shown{"f": {Failure: here}, "g": {Failure: there, Unfinished: true}, "?": {Unfinished: true}}
	n := -1
	run := func(context.Context) judge.Sample {
		n++
		s := judge.Sample{Reference: shown[nth(tc.reference, n, 0)], Target: shown[nth(tc.target, n, 1)]}
		r.Reference.Add(ctx, s.Reference.Failure, "")
		return s
	}
	r.Sight(here)
	return judge.Try(ctx, judge.Input{Rerun: run, Register: r, Name: tc.input}, judge.Observation{Class: judge.Fatal, Seen: run(ctx)}, p)
}

func TestCountsArePooled(t *testing.T) {
	old, once := tried{"old", "f", "f", judge.Inherited}, func(input string, want judge.Ruling) tried { return tried{input, "-", "f; -", want} }
	const fiveTimes = "f f f f f f; -"
	for what, tc := range map[string]struct {
		sights bool
		trials []tried
	}{
		"once, and elsewhere on the reference, which is missed": {false, []tried{old, once("a", judge.Inherited)}},
		"often, and elsewhere on the reference":                 {false, []tried{old, {"a", "-", "f - - - -", judge.Confirmed}}},
		"an old crash becomes certain":                          {false, []tried{old, {"a", "- f - - -", "f", judge.Confirmed}}},
		"one input twice":                                       {false, []tried{{"a", "-", fiveTimes, judge.Unconfirmed}, {"a", "-", fiveTimes, judge.Confirmed}}},
		"two inputs":                                            {false, []tried{{"a", "-", fiveTimes, judge.Unconfirmed}, {"b", "-", fiveTimes, judge.Confirmed}}},
		"the reference has had it on this input":                {false, []tried{{"a", "f", "f", judge.Inherited}, {"a", "-", "f f; -", judge.Inherited}}},
		"sightings have a limit":                                {true, []tried{once("a", judge.Rare), once("b", judge.Rare), once("c", judge.Unconfirmed)}},
		"no rerun gets there":                                   {true, []tried{{"a", "?", "f; ?", judge.Unconfirmed}}},
		"the reference never gets there":                        {true, []tried{{"a", "g", "f", judge.Unconfirmed}}},
		"once on a trace that crashes both, which is missed":    {true, []tried{{"a", "g", "f; g", judge.Inherited}}},
	} {
		r, p := register.New(), twoBuilds
		p.Sights = tc.sights
		for i, trial := range tc.trials {
			got := trial.in(t.Context(), r, p)
			if checkSaved(t, got); got.Ruling != trial.want || (got.Outcome() == outcome.Sighted) != (trial.want == judge.Rare) {
				t.Errorf("%s, trial %d: %+v, want %s", what, i+1, got.Tally, trial.want)
			}
		}
	}
}

// Neither a sighting nor another input's crash passes before the reruns that the error rates need.
func TestOpenFailureIsUnconfirmed(t *testing.T) {
	p := twoBuilds
	p.Sights = true
	for _, elsewhere := range []bool{false, true} {
		table := judge.Table{Reruns: make([]judge.Sample, judge.LoneReruns-1), Closed: true}
		table.Class, table.Seen, table.Elsewhere = judge.Fatal, failures(lives, here), elsewhere
		if got, _ := judge.Rule(table, p); got.Ruling != judge.Unconfirmed || !got.OutOfTime {
			t.Errorf("elsewhere %t: %+v", elsewhere, got)
		}
	}
}
