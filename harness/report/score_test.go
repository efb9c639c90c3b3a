package report

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestTableOfProfilesHasEveryCase(t *testing.T) {
	s := &evidence.Summary{
		Command: "run", NotRun: []string{"never/started"}, Profiles: []evidence.Score{{Profile: "routing", Passed: 1, Skipped: 1}},
		Cases: []evidence.CaseEntry{
			{Case: "passes", Profile: "routing", Verdict: verdict.Pass},
			{Case: "reference/lacks_a_command", Profile: "routing", Verdict: verdict.Skip},
			{Case: "no/profile", Verdict: verdict.Pass},
		},
	}
	words := func(opts Options) string { return strings.Join(strings.Fields(endOf(t, s, opts)), " ") }
	const tested = "4 cases: 2 same, 2 not compared"
	for _, opts := range []Options{{Live: true}, {}} {
		contains(t, words(opts), "profile same not compared routing 1 1 other 1 1 ", tested)
	}
}
