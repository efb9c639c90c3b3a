package matrixtest

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The first call of a pipeline that has no reply may not be the one that has crashed the server.
func TestAsCommandsOffersTheLaterCalls(t *testing.T) {
	single := casetest.Parse(t, "x.case", `node a
----

a columns A=own+keys
----

a row CLUSTER FORGET
options=3 type=string live
CLUSTER FORGET x
CLUSTER FORGET @self
CLUSTER FORGET @p.id
----
`)
	var got []string
	for _, c := range matrix.AsCommands(single, "cluster_forget.A2.case") {
		got = append(got, c.StepList()[1].Text())
	}
	if diff := cmp.Diff([]string{"a/cell CLUSTER FORGET $a.id", "a/cell CLUSTER FORGET $p.id"}, got); diff != "" {
		t.Error(diff)
	}
}
