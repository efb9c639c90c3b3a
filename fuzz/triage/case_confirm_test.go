package triage

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestOnlyAHangOfTheReferenceBlamesTheMachine(t *testing.T) {
	prompt := &verdict.Answer{Duration: time.Millisecond}
	slow := &verdict.Answer{Duration: 3 * time.Second}
	hang := &verdict.Answer{Fault: &verdict.Fault{Kind: verdict.FaultHang}}
	crash := &verdict.Answer{Fault: &verdict.Fault{Kind: verdict.FaultCrash}}
	for _, row := range []struct {
		what              string
		reference, target *verdict.Answer
		busy              bool
	}{
		{"both hang", hang, hang, true},
		{"the reference hangs, and the target is slow", hang, slow, true},
		{"the reference hangs, and the target is prompt", hang, prompt, false},
		{"the reference hangs, and the target crashes", hang, crash, false},
		{"the target hangs, and the reference is slow", slow, hang, false},
		{"the target hangs alone", nil, hang, false},
	} {
		if got := slowOnBothSides(&verdict.Step{Oracle: row.reference, Target: row.target}); got != row.busy {
			t.Errorf("%s: got %t", row.what, got)
		}
	}
}
