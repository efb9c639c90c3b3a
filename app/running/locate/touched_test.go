package locate

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func about(source string) *scenario.Case {
	c := new(scenario.Case)
	c.Header.Source = "redis 8.6 " + source
	return c
}

func TestTouchedBy(t *testing.T) {
	touched := TouchedBy(`--- a/src/cluster.c
+++ b/src/cluster.c
@@ -10,6 +10,7 @@ clusterNode *getNodeByQuery(client *c) {
     int slot = keyHashSlot(key);
+    slot++;
 }
 
 void askingCommand(client *c) {
-    addReply(c, shared.ok);
`)
	for source, want := range map[string][2]bool{
		"cluster.c:getNodeByQuery":             {true, true},
		"cluster.c:keyHashSlot, askingCommand": {true, true},
		"cluster.c:keyHashSlot":                {false, true},
		"networking.c:addReply":                {false, false},
	} {
		if got := [2]bool{touched.HasFunctionOf(about(source)), touched.HasFileOf(about(source))}; got != want {
			t.Errorf("%s: function and file are touched: %v, want %v", source, got, want)
		}
	}
}

func TestTouchedMirrors(t *testing.T) {
	touched := TouchedBy("+++ b/node/cluster/vote.go\n@@ -1 +1 @@ func (n *Node) handle(m *Message) {\n+\tn.votes++\n").mirrored(mirrors{
		"clustersendfailoverauthifneeded": {{Function: "Node.handle", File: "node/cluster/vote.go"}},
		"clusterprocesspacket":            {{Function: "Link.handle", File: "node/cluster/link.go"}},
	})
	if !touched.HasFunctionOf(about("cluster_legacy.c:clusterSendFailoverAuthIfNeeded")) {
		t.Error("the function that the changed one mirrors is not touched")
	}
	if touched.HasFunctionOf(about("cluster_legacy.c:clusterProcessPacket")) {
		t.Error("a function of the same name in another file counts as changed")
	}
}
