//go:build slow

package runner_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The case knows nothing of TLS. Its client, its puppet and the relays between its nodes all speak it, and the evidence has the plain text.
func TestCaseOverTLS(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	if why := feature.ProbeTLS(t.Context(), redis); why != "" {
		t.Skipf("this Redis has no TLS: %s", why)
	}
	c := casetest.Parse(t, "over_tls.case", `node a
----
ok

node b
----
ok

delay a b by=1ms
----
ok

a CLUSTER MEET 127.0.0.1 $b.port $b.cport
----
+OK

wait b within=15s
CLUSTER INFO | cluster_known_nodes
----
cluster_known_nodes:2

puppet p
----
ok

a CLUSTER MEET 127.0.0.1 $p.port $p.cport
----
+OK

p reply MEET PONG within=15s
----
ok

a CONFIG GET port
----
*2
  "port"
  "$a.port"
`)
	res := runner.Run(transport.With(t.Context(), transport.Trusted()), c, runner.Config{Oracle: redis, SkipEnd: true})
	if res.Verdict != verdict.Pass {
		t.Fatalf("%s: %s", res.Verdict, res.Cause)
	}
	side := res.Sides[verdict.Oracle]
	if conf := string(side.NodesConf["a"]); strings.Contains(conf, "tls-port=0") || !strings.Contains(conf, ":0@") {
		t.Errorf("a node has a plain port:\n%s", conf)
	}
	for _, want := range []string{bus.Signature, "*2\r\n$8\r\ntls-port"} {
		if !slices.ContainsFunc(side.Frames, func(f verdict.Frame) bool { return bytes.HasPrefix(f.Data, []byte(want)) }) {
			t.Errorf("no frame of the evidence begins with %q", want)
		}
	}
}
