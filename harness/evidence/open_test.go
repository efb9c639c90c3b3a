package evidence

import (
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestMergeIsIncompleteUntilAnOpenEntryIsRepeated(t *testing.T) {
	open := []register.Entry{{Kind: register.KindCounter, Input: "a/open", Detail: "strict"}}
	stopped := shardDir(t, at, "", func(s *Summary) {
		s.Interrupted, s.Stopped, s.Open, s.ExitCode = true, "--max-time 1m0s", open, outcome.ExitNothing
	}, result(verdict.Pass, "a/open"), result(verdict.Pass, "a/closed"))
	for repeated, wantOpen := range map[string][]register.Entry{"a/open": nil, "a/closed": open} {
		_, s := merged(t, stopped, shardDir(t, at.Add(time.Minute), "", nil, result(verdict.Pass, repeated)))
		if isComplete := wantOpen == nil; !slices.Equal(s.Open, wantOpen) || s.Interrupted == isComplete || (s.ExitCode == outcome.ExitOK) != isComplete {
			t.Errorf("after repeating %s: exit code %d, interrupted %t, open %v", repeated, s.ExitCode, s.Interrupted, s.Open)
		}
	}
}

func TestPublicSummaryNamesOnlyTheCasesToRepeatAndThatSomethingHasFailed(t *testing.T) {
	s := Summary{Cases: []CaseEntry{{Case: "a/open", Verdict: verdict.Pass}}, Open: []register.Entry{
		{Kind: register.KindFailure, Input: "a/open", Detail: "assertion in clusterCron"},
		{Kind: register.KindFailure, Input: "the probe for TLS", Detail: "assertion in tlsInit"},
	}}
	if got, want := s.WithoutShipped().Open, []register.Entry{{Input: "a/open"}, {Kind: register.KindFailure}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
