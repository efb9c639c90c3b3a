//go:build slow

package runner

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

const threeNodes = "node a\n----\nok\n\nnode b\n----\nok\n\nnode c\n----\nok\n\n"

// This dials a node that has no bus port of its own. Only its relay can accept the link, and only if the case needs one.
func TestNodesBehindRelays(t *testing.T) {
	steps := threeNodes + `puppet p
----
ok

p dial c
----
refused

p dial a
----
ok

p send PING
----
ok

p recv within=5s link=out
----
closed

cut a b how=reset
----
ok

delay b a by=1ms way=out
----
ok

heal a b
----
ok

a CONFIG GET cluster-announce-bus-port
----
+$a.cport

c CONFIG GET cluster-announce-bus-port
----
+
`
	res := runAlone(t, faketest.New(nil), steps)
	if res.Verdict != verdict.Pass {
		t.Errorf("verdict is %s (%s)\n%s", res.Verdict, res.Cause, res.Sides[verdict.Target].Transcript)
	}
}
