package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A case with "compare: none" has no recorded answer, so the diff of its crash names none.
func TestLabelOfACrash(t *testing.T) {
	crash := evidence.StepEntry{
		Line: 3, Text: "p send MODULE", Verdict: verdict.Fail, Want: []string{"ok"},
		Target: &evidence.AnswerEntry{Lines: []string{"ok"}, Fault: "crash of a"},
	}
	for name, label := range map[string]string{profile.Unsafe: "a healthy server", profile.Bus: "recorded"} {
		c := &evidence.CaseEntry{Case: "x", Profile: name, Verdict: verdict.Fail, Phases: []evidence.Phase{{Bad: []evidence.StepEntry{crash}}}}
		contains(t, fullText(c), "want ("+label+")")
		contains(t, evidence.DiffText(c), "--- "+label)
	}
}

func TestACrashAfterTheRightAnswerIsNotBlamedOnTheCommand(t *testing.T) {
	for answer, isAfter := range map[string]bool{"+OK": true, "closed": false} {
		crash := evidence.StepEntry{
			Line: 3, Text: "a SET k v", Verdict: verdict.Fail, Want: []string{"+OK"},
			Target: &evidence.AnswerEntry{Lines: []string{answer}, Fault: "crash of a"},
		}
		text := fullText(&evidence.CaseEntry{Case: "x", Verdict: verdict.Fail, Phases: []evidence.Phase{{Bad: []evidence.StepEntry{crash}}}})
		if strings.Contains(text, "after the right answer") != isAfter {
			t.Errorf("with the answer %s:\n%s", answer, text)
		}
	}
}

func TestAnIntermittentFailureIsReplayedManyTimes(t *testing.T) {
	for retries, isIntermittent := range map[string]bool{"1 of 3": true, "3 of 3": false, "": false} {
		s := sample()
		for i := range s.Cases {
			s.Cases[i].Again = retries
		}
		s.Cases = slices.DeleteFunc(s.Cases, func(c evidence.CaseEntry) bool { return c.Verdict != verdict.Fail })
		if text := printed(t, Text, Options{}, s); strings.Contains(text, "--times 20") != isIntermittent {
			t.Errorf("if %q retries fail:\n%s", retries, text)
		}
	}
}

func fullText(c *evidence.CaseEntry) string {
	f := finding{class: c.Verdict, count: 1, first: c}
	return f.full()
}
