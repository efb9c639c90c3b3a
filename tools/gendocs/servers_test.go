package main

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestSummarize(t *testing.T) {
	o := summarize(&evidence.Summary{Target: &oracle.Identity{Product: "valkey", Version: "9.1.2"}, Cases: []evidence.CaseEntry{
		{Case: "a", Contract: "B01", Verdict: verdict.Pass},
		{Case: "b", Contract: "B01", Verdict: verdict.Known},
		{Case: "c", Contract: "B01", Verdict: verdict.Fail, Differences: []verdict.Cause{{Bug: "no-second-vote"}}},
		{Case: "d", Contract: "B01", Verdict: verdict.Fail},
		{Case: "e", Contract: "B02", Verdict: verdict.Skip, FailsAsNotRun: true},
		{Case: "f", Contract: "B02", Verdict: verdict.Skip},
	}}, true)
	if got := o.Rows["B01"].String() + "; " + o.Rows["B02"].String(); got != "1 of 4, 1 known; -" {
		t.Errorf("the rows are %q", got)
	}
	if o.KnownBugs != 1 || !slices.Equal(o.Unaccepted, []string{"d", "e"}) {
		t.Errorf("%d known bugs, and not accepted: %q", o.KnownBugs, o.Unaccepted)
	}
}
