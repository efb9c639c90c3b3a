//go:build slow

package triage_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// A packet crashes Redis. The crash is confirmed, reduced to that packet, named by its function and matched to the known bug, and the
// bundled node survives it.
func TestRealCrash(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "x.case", "# A crash among other things.\n\n"+casetest.PacketHeader+`
node a cluster-node-timeout=5000
----

puppet p
----

puppet q
----

p dial a
----

a CLUSTER INFO
----

p send PING currentEpoch=3
ext hostname x
ext 9 payload=- len=4278190088
ext shardid 1111111111111111111111111111111111111111
----

p recv PONG within=2s link=out
----
`)
	tri := triage.New(triage.Options{
		Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Dir: t.TempDir(), Times: 2, Quirks: fuzztest.Quirks(t),
	})
	g := add(t, tri, triage.Candidate{Case: c, Kind: causekey.OracleCrash})
	if g.Cause != "oracle-crash signal 11 in clusterProcessPacket < clusterReadHandler" || g.Confirmed != 2 || g.Steps != 4 ||
		g.Survival != "lives" || g.Known == "" {
		t.Errorf("%+v", g)
	}
}
