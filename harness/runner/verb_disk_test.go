package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A driver that cannot do a step skips the case and says what it lacks.
func TestUnsupportedStepsAreSkipped(t *testing.T) {
	for step, want := range map[string]string{"a disk full": "a disk that fails", "kill a only=parent": "children that outlive"} {
		c := parseCase(t, "node a\n----\nok\n\n"+step+"\n----\nok\n")
		res := Run(t.Context(), c, Config{Target: newFake(t, nil), Mode: "strict"})
		if res.Verdict != verdict.Skip || !strings.Contains(res.Cause, want) {
			t.Errorf("%s: %s (%s)", step, res.Verdict, res.Cause)
		}
	}
}

func TestBadFailureSteps(t *testing.T) {
	for step, want := range map[string]string{
		"a disk":                 "want full",
		"a disk full at=-1":      "not a number of bytes",
		"a disk unwritable ../x": "in the node's directory",
		"a close how=gently":     "want how=reset",
		"kill a only=child":      "want only=parent",
		"a exits":                "within= is missing",
	} {
		if err := Check(parseCase(t, "node a\n----\nok\n\n"+step+"\n----\nok\n")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", step, err, want)
		}
	}
}
