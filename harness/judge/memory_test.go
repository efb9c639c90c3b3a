package judge

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestKillForLackOfMemory(t *testing.T) {
	exit := oracle.NewExitError("a", oracle.KilledForMemory, "")
	killed := Shown{Failure: failure.Exit(exit)}
	if inCase := failure.Of(&verdict.Fault{Kind: verdict.FaultCrash, Detail: exit.Error()}, ""); inCase != killed.Failure {
		t.Fatalf("a case calls it %q, and a fuzzer %q", inCase, killed.Failure)
	}
	hit := Sample{Target: killed, Hit: true}
	for name, row := range map[string]struct {
		rerun   Sample
		control *Sample
		want    Ruling
	}{
		"the reference survives":      {hit, &Sample{}, Confirmed},
		"the reference is killed too": {hit, &Sample{Reference: killed}, Inherited},
		"there is no live reference":  {hit, nil, Unconfirmed},
		"it does not come again":      {Sample{}, &Sample{}, Unconfirmed},
	} {
		table := Table{Class: Fatal, Seen: hit, Reruns: slices.Repeat([]Sample{row.rerun}, roundSize)}
		if row.control != nil {
			table.HasControl = true
			table.Controls = slices.Repeat([]Sample{*row.control}, maxControls)
		}
		if got, _ := Rule(table, InRounds(roundSize)); got.Ruling != row.want {
			t.Errorf("%s: %s, want %s", name, got.Ruling, row.want)
		}
	}
}
