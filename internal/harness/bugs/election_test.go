package bugs

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func TestOnlyASecondCandidacyIsHeldBack(t *testing.T) {
	const won, replaced = "q send AUTH_ACK;r send AUTH_ACK;", "s set role=master;"
	for steps, want := range map[string]bool{
		won + replaced + "r send FAIL about=$s.id;":  true,
		won + "r send FAIL about=$s.id;" + replaced:  true,
		won + "r send FAIL about=$q.id;" + replaced:  false,
		won + replaced + "a CLUSTER FAILOVER FORCE;": true,
		won + replaced + "r send FAIL about=$q.id;":  false,
		won + "a CLUSTER FAILOVER;":                  false,
		replaced + "r send FAIL about=$s.id;" + won:  false,
	} {
		c, err := scenario.Parse("own.case", []byte(strings.ReplaceAll("node a;puppet q;puppet r;puppet s;"+steps, ";", "\n----\nok\n\n")))
		if err != nil {
			t.Fatal(err)
		}
		if got := standsAgain(c.StepList()); got != want {
			t.Errorf("%s: %t", steps, got)
		}
	}
}
