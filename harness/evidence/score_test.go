package evidence

import (
	"reflect"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestScores(t *testing.T) {
	s := Summary{Cases: []CaseEntry{
		{Profile: "bus", Verdict: verdict.Skip, NotRun: true, Causes: []string{"lacks nodes.conf", "lacks DEBUG"}},
		{Profile: "bus", Verdict: verdict.Skip, NotRun: true, Causes: []string{"lacks nodes.conf"}},
		{Profile: "bus", Verdict: verdict.Skip},
		{Profile: "routing", Verdict: verdict.Pass},
		{Profile: "routing", Verdict: verdict.Known, Causes: []string{"divergence GET: nil, not bulk"}},
	}}
	s.count()
	want := []Score{
		{Profile: "routing", Passed: 1, Known: 1, Next: "divergence GET: nil, not bulk", NextCases: 1},
		{Profile: "bus", NotRun: 2, Skipped: 1, Next: "lacks nodes.conf", NextCases: 2},
	}
	if !reflect.DeepEqual(s.Profiles, want) || s.ExitCode != outcome.ExitOK {
		t.Errorf("exit code %d, scores %+v; want 0, %+v", s.ExitCode, s.Profiles, want)
	}
	s.Cases[0].FailsAsNotRun = true
	if s.count(); s.ExitCode != outcome.ExitDifferent {
		t.Errorf("exit code %d with a cause that nothing accepts, want 1", s.ExitCode)
	}
}

func TestMissingFeaturesRankBeforeMissingCommands(t *testing.T) {
	ranked := Suspicion{"suspected": 1}.Rank([]CauseEntry{
		{Cause: "divergence LCS: -ERR unknown command", Kind: "divergence", Reason: "suspected", Count: 9},
		{Cause: "lacks DEBUG", Kind: verdict.Lacks, Count: 1},
		{Cause: "target-crash signal 11", Kind: "target-crash", Count: 1},
	})
	if ranked[0].Kind != "target-crash" || ranked[1].Kind != verdict.Lacks {
		t.Errorf("%+v", ranked)
	}
}
