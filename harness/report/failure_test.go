package report

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// A case with "compare: none" has no recorded answer, so the diff of its crash names none.
func TestLabelOfACrash(t *testing.T) {
	crash := evidence.StepEntry{
		Line: 3, Text: "p send MODULE", Verdict: verdict.Fail, Want: []string{"ok"},
		Target: &evidence.AnswerEntry{Lines: []string{"ok"}, Fault: "crash of a"},
	}
	for name, label := range map[string]string{profile.Unsafe: "a healthy server", profile.Bus: "recorded"} {
		c := &evidence.CaseEntry{Case: "x", Profile: name, Verdict: verdict.Fail, Phases: []evidence.Phase{{Bad: []evidence.StepEntry{crash}}}}
		contains(t, Failure(c), "want ("+label+")")
		contains(t, evidence.DiffText(c), "--- "+label)
	}
}
