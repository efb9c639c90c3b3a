package baseline

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestARandomOrderIsAcceptedInEveryCase(t *testing.T) {
	const key = "divergence HKEYS: in array bulk of another value"
	for _, varies := range []bool{false, true} {
		name := file(t, "")
		d := verdict.Cause{Key: key, Title: "HKEYS", Step: "aaaaaa", Value: "bbbbbbbb", New: true, Reordered: true, Varies: varies}
		_, err := load(t, true, name).Write(&evidence.Summary{
			Causes: []evidence.CauseEntry{{Cause: key, Case: "data/one"}},
			Cases:  []evidence.CaseEntry{{Case: "data/one", Mode: verdict.Strict, Causes: []string{key}, Differences: []verdict.Cause{d}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, reordered := range []bool{false, true} {
			reason, _ := load(t, false, name).AcceptHit(Hit{Cause: key, Case: "data/other", Reordered: reordered})
			if (reason != "") != (varies && reordered) {
				t.Errorf("varies: %t, reordered: %t, accepted: %q", varies, reordered, reason)
			}
		}
	}
}
