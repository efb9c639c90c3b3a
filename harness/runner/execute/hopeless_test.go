package execute

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func TestHopelessWait(t *testing.T) {
	step := &scenario.Step{Input: []string{"CLUSTER INFO | cluster_state"}, Expect: []string{"cluster_state:ok"}}
	down := []string{"cluster_state:fail"}
	var w WaitRecord
	for range enoughTimeouts {
		if w.hopeless(step, down, true) {
			t.Fatal("hopeless before enough waits have run out")
		}
		w.note(step, down, false)
	}
	if !w.hopeless(step, down, true) || w.hopeless(step, down, false) || w.hopeless(step, []string{"other"}, true) {
		t.Error("want only the same answer to be hopeless, once it has lasted")
	}
	if w.note(step, step.Expect, true); w.hopeless(step, down, true) {
		t.Error("hopeless although the server has reached the condition")
	}
}
