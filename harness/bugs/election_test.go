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

func TestOnlyAReplicaThatMayHaveAnOffsetIsHeldBack(t *testing.T) {
	const replica, synced = "node a\n1 :0@0 myself,slave $p.id 0 0 1 connected;", `p/m answer "+FULLRESYNC 9 7";`
	for steps, want := range map[string]bool{
		replica + synced + "a CLUSTER REPLICATE $q.id;":                      true,
		replica + synced + "a CLUSTER REPLICATE $p.id;":                      false,
		replica + "a CLUSTER REPLICATE $q.id;":                               false,
		"node a;a CLUSTER REPLICATE $p.id;a/c CLUSTER REPLICATE $q.id;":      true,
		"node a;node b;a CLUSTER REPLICATE $p.id;b CLUSTER REPLICATE $q.id;": false,
	} {
		c, err := scenario.Parse("own.case", []byte(strings.ReplaceAll("puppet p;puppet q;"+steps, ";", "\n----\nok\n\n")))
		if err != nil {
			t.Fatal(err)
		}
		if got := changesMaster(c.StepList()); got != want {
			t.Errorf("%s: %t", steps, got)
		}
	}
}
