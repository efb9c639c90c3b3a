package triage

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// A crash after "send" is noticed at any later step, so the run that confirms it may end before the case does.
func TestSavedCaseEndsWhereItsCrashWasNoticed(t *testing.T) {
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na send SET k v\n----\nok\n\na PING\n----\n\na DBSIZE\n----\n")
	crashed := &verdict.Answer{Fault: &verdict.Fault{Kind: verdict.FaultCrash}}
	for _, row := range []struct {
		last verdict.Step
		want int
	}{
		{verdict.Step{Line: c.StepList()[2].Line, Target: crashed}, 3},
		{verdict.Step{Target: crashed}, 4}, // in the checks at the end
		{verdict.Step{Line: c.StepList()[2].Line, Target: new(verdict.Answer)}, 4},
	} {
		f := &caseCause{reduced: c, result: &verdict.Result{Steps: []verdict.Step{row.last}}}
		f.cause.Kind = causekey.TargetCrash
		if f.dropStepsAfterCrash(); len(f.reduced.StepList()) != row.want {
			t.Errorf("a run that ends at line %d leaves %d steps, want %d", row.last.Line, len(f.reduced.StepList()), row.want)
		}
	}
}
