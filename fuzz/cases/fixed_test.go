package cases_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// A server that starts with every slot and has no CLUSTER ADDSLOTS can still run the commands that follow such a set-up.
func TestMutantsForAFixedTopology(t *testing.T) {
	const setUp = "node a\n----\nok\n\na CLUSTER ADDSLOTSRANGE 0 16383\n----\n+OK\n\nwait a within=5s\nCLUSTER INFO | cluster_state\n----\ncluster_state:ok\n"
	e, err := cases.New(campaign.Env{
		Corpus: []*scenario.Case{casetest.Parse(t, "x.case", setUp+strings.Repeat("\na SET k v\n----\n+OK\n", 8))},
		Server: feature.Server{StartsFull: true, Lacks: feature.Admin | feature.Bus | feature.NodesConf},
		Target: faketest.New(nil),
	}, 4)
	if err != nil {
		t.Fatal(err)
	}
	if got := len(e.Mutants(1)); got != 4 {
		t.Errorf("%d mutants, want 4", got)
	}
}
