package outcome_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func TestExitCode(t *testing.T) {
	for _, tc := range []struct {
		what                      string
		counts                    outcome.Counts
		plain, onlyNew, failFlaky int
	}{
		{"nothing", outcome.Counts{}, 3, 3, 3},
		{"a campaign", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 9, outcome.Undecided: 1}}, 0, 0, 0},
		{"a campaign that decided nothing", outcome.Counts{Steps: outcome.Tally{outcome.Undecided: 1}}, 3, 3, 3},
		{"an interrupted campaign", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 9, outcome.Unfinished: 1}}, 3, 3, 3},
		{"only skipped cases", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 2, outcome.ReferenceLacks: 1}, Ends: outcome.Tally{outcome.ReferenceLacks: 1}}, 3, 3, 3},
		{"a recorded run", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 2}, Ends: outcome.Tally{outcome.NoLiveReference: 1}}, 0, 0, 0},
		{"one fact", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 2}, Facts: outcome.Tally{outcome.Different: 1}}, 1, 1, 1},
		{"new beside inherited", outcome.Counts{Steps: outcome.Tally{outcome.Different: 1, outcome.Inherited: 5}}, 1, 1, 1},
		{"inherited and fixed", outcome.Counts{Steps: outcome.Tally{outcome.Inherited: 1, outcome.Fixed: 1}}, 2, 0, 2},
		{"an unsafe packet", outcome.Counts{Steps: outcome.Tally{outcome.InheritedUnsafe: 1}}, 1, 0, 1},
		{"late", outcome.Counts{Steps: outcome.Tally{outcome.Late: 1}}, 0, 0, 1},
		{"wrong once", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 1, outcome.Unconfirmed: 1}}, 2, 2, 1},
		{"of a later release", outcome.Counts{Steps: outcome.Tally{outcome.Equal: 1, "unheard-of": 1}}, 2, 2, 2},
	} {
		for policy, want := range map[outcome.Policy]int{{}: tc.plain, {ReferenceKind: refkind.OtherBuild}: tc.onlyNew, {FailFlaky: true}: tc.failFlaky} {
			if got := tc.counts.ExitCode(policy); got != want {
				t.Errorf("%s, %+v: exit code %d, want %d", tc.what, policy, got, want)
			}
		}
		if advised := tc.counts.Advice(outcome.Policy{}) != ""; advised != (tc.plain != 0 && tc.onlyNew == 0) {
			t.Errorf("%s: --new is advised: %t", tc.what, advised)
		}
	}
}

func TestText(t *testing.T) {
	const want = "14: 9 equal, 3 excused (mask 2, late 1), 2 not compared (skipped 2)"
	if got := (outcome.Tally{outcome.Equal: 9, outcome.Late: 1, outcome.Masked: 2, outcome.Skipped: 2}).String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachOutcomeHasAWord(t *testing.T) {
	for _, r := range outcome.All() {
		needsReason := r.Word == outcome.WordUnclear || r.Word == outcome.WordNotCompared
		if r.Word.Meaning() == "" || needsReason != (r.Reason != "") {
			t.Errorf("%s has the word %q and the reason %q", r.Outcome, r.Word, r.Reason)
		}
		if reassures := r.Word == outcome.WordSame || r.Word == outcome.WordAccepted; reassures && r.Exit+r.FlakyExit != outcome.ExitOK {
			t.Errorf("%s reads as %s, and can fail a run", r.Outcome, r.Word)
		}
	}
}

func TestOnlyAnInputWaitsForTheNextCampaign(t *testing.T) {
	compared, unconfirmed := outcome.Tally{outcome.Equal: 1}, outcome.Tally{outcome.Unconfirmed: 1}
	for what, tc := range map[string]struct {
		counts outcome.Counts
		want   int
	}{
		"an input":                         {outcome.Counts{Steps: outcome.Tally{outcome.Equal: 1, outcome.Unconfirmed: 1}}, 0},
		"the only input":                   {outcome.Counts{Steps: unconfirmed}, 2},
		"differences that nobody examined": {outcome.Counts{Steps: compared, Facts: unconfirmed}, 2},
	} {
		if got := tc.counts.ExitCode(outcome.Policy{KeepsUnclear: true}); got != tc.want {
			t.Errorf("%s: exit code %d, want %d", what, got, tc.want)
		}
	}
}
