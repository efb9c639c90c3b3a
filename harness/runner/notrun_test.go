//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

const formThenRead = `node a
----
ok

a CLUSTER ADDSLOTSRANGE 7 8
----
+OK

wait a within=1h
CLUSTER INFO | cluster_state
----
cluster_state:ok

a GET foo
----
$-1
`

func acceptAll(_ *scenario.Case, _ *verdict.Result, step *verdict.Step) []verdict.Cause {
	return []verdict.Cause{{Key: step.Text, Line: step.Line, Known: "a test"}}
}

func TestSetUp(t *testing.T) {
	const formed = "$16\r\ncluster_state:ok\r\n"
	for _, tc := range []struct {
		what    string
		answers map[string]string
		missing client.Missing
		verdict verdict.Verdict
		steps   int
	}{
		{"it works", map[string]string{"CLUSTER ADDSLOTSRANGE 7 8": "+OK\r\n", "CLUSTER INFO": formed}, 0, verdict.Pass, 4},
		{"only the older form works", map[string]string{"CLUSTER ADDSLOTS 7 8": "+OK\r\n", "CLUSTER INFO": formed}, 0, verdict.Pass, 4},
		{"a command is refused", map[string]string{"CLUSTER ADDSLOTSRANGE 7 8": "-ERR no\r\n"}, 0, verdict.Skip, 2},
		{"the query of a wait is unknown", map[string]string{"CLUSTER ADDSLOTSRANGE 7 8": "+OK\r\n"}, 0, verdict.Skip, 3},
		{"the probe knew that", map[string]string{"CLUSTER ADDSLOTSRANGE 7 8": "+OK\r\n"}, client.NoClusterInfo, verdict.Pass, 4},
		{"a crash", map[string]string{"CLUSTER ADDSLOTSRANGE 7 8": "die"}, 0, verdict.Fail, 2},
	} {
		probed := &Probed{Lacks: feature.NodesConf, Missing: tc.missing}
		res := Run(t.Context(), parseCase(t, formThenRead), Config{Target: faketest.New(tc.answers), Probed: probed, Causes: acceptAll})
		if res.Verdict != tc.verdict || len(res.Steps) != tc.steps || res.NotRun != (tc.verdict == verdict.Skip) {
			t.Errorf("%s: %s after %d steps, not run %v (%s); want %s after %d", tc.what, res.Verdict, len(res.Steps), res.NotRun, res.Cause, tc.verdict, tc.steps)
		}
	}
}

func TestUnusableReplyIsADifference(t *testing.T) {
	c := parseCase(t, "node a\n----\nok\n\na INFO stats | hits\n----\nhits:0\n\na PING\n----\n+PONG\n")
	target := faketest.New(map[string]string{"INFO STATS": ":1\r\n"})
	cfg := Config{Target: target, Probed: &Probed{Lacks: feature.NodesConf}}
	wantResult(t, Run(t.Context(), c, cfg), verdict.Fail, "a pipe takes")
	cfg.Causes = acceptAll
	if res := Run(t.Context(), c, cfg); res.Verdict != verdict.Known || res.EndedEarly == "" {
		t.Errorf("accepted: %s, ended early %q; want known, ended early", res.Verdict, res.EndedEarly)
	}
}

func TestMissingFeature(t *testing.T) {
	c := parseCase(t, "node a\n----\nok\n\na FUNCTION FLUSH\n----\n+OK\n")
	server := feature.Server{Lacks: feature.NodesConf | feature.Functions}
	accept := func(_ *scenario.Case, c verdict.Cause) verdict.Cause { c.Known = "a test"; return c }
	for _, tc := range []struct {
		what     string
		cfg      Config
		verdict  verdict.Verdict
		failsRun bool
	}{
		{"nothing accepts it", Config{Probed: &Probed{Server: server}}, verdict.Skip, true},
		{"it is accepted", Config{Probed: &Probed{Server: server, Accept: accept}}, verdict.Skip, false},
		{"its differences are accepted", Config{Probed: &Probed{Server: server, TryAnyway: true}, Causes: acceptAll}, verdict.Known, false},
		{"they are not", Config{Probed: &Probed{Server: server, TryAnyway: true}}, verdict.Skip, true},
	} {
		tc.cfg.Target = faketest.New(nil)
		res := Run(t.Context(), c, tc.cfg)
		if res.Verdict != tc.verdict || res.FailsAsNotRun() != tc.failsRun {
			t.Errorf("%s: %s, failsRun %v; want %s, %v", tc.what, res.Verdict, res.FailsAsNotRun(), tc.verdict, tc.failsRun)
		}
		if res.NotRun && (len(res.Causes) != 1 || res.Causes[0].Key != "lacks functions") {
			t.Errorf("%s: causes %v, want only lacks functions", tc.what, res.Causes)
		}
	}
}

func TestInvariantsUseOnlyWhatTheServerHas(t *testing.T) {
	const unknown = "-ERR unknown command\r\n"
	bare := map[string]string{"CLUSTER MYID": unknown, "ROLE": unknown, "CLUSTER COUNTKEYSINSLOT 12182": unknown}
	probed := &Probed{Lacks: feature.NodesConf, Missing: client.NoClusterMyID | client.NoRole | client.NoCountKeysInSlot}
	cfg := Config{Target: faketest.New(bare), Probed: probed}
	wantResult(t, Run(t.Context(), parseCase(t, setGet), cfg), verdict.Pass, "")
	bare["INFO REPLICATION"] = bulk("role:slave\r\n")
	wantResult(t, Run(t.Context(), parseCase(t, setGet), cfg), verdict.Fail, "does not say role:master")
}

// A case that has failed goes on through its commands, unless the reply could not be read.
func TestCarryOn(t *testing.T) {
	named := func(_ *scenario.Case, _ *verdict.Result, step *verdict.Step) []verdict.Cause {
		return []verdict.Cause{{Key: step.Text, Line: step.Line}}
	}
	c := parseCase(t, nodeA+"a GET x\n----\n-ERR no\n\na PING\n----\n+PONG\n")
	for reply, steps := range map[string]int{"-ERR never\r\n": 3, "+malformed reply\r\n": 3, "?what\r\n": 2, "close": 2} {
		cfg := Config{Target: faketest.New(map[string]string{"GET X": reply}), Probed: &Probed{}, Causes: named}
		if res := Run(t.Context(), c, cfg); res.Verdict != verdict.Fail || len(res.Steps) != steps {
			t.Errorf("%q: %s after %d steps, want a failure after %d", reply, res.Verdict, len(res.Steps), steps)
		}
	}
}

// A target cannot escape its invariants by refusing PING, unless the case gives it a reason.
func TestRefusedPingNeedsAReason(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		directive, reply string
		want             verdict.Verdict
	}{
		{"hz=10", "-LOADING the dataset", verdict.Fail},
		{"hz=10", "-NOAUTH required", verdict.Fail},
		{"hz=10", "-ERR unknown command", verdict.Fail},
		{"appendonly=yes", "-LOADING the dataset", verdict.Pass},
		{"replica-serve-stale-data=no", "-MASTERDOWN no link", verdict.Pass},
		{"replica-serve-stale-data=no", "-BUSY with a script", verdict.Fail},
		{"replica-serve-stale-data=no", "-LATER", verdict.Fail},
	} {
		cfg := Config{Target: faketest.New(map[string]string{"PING": tc.reply + "\r\n"}), Probed: new(Probed), Mode: verdict.Strict}
		res := Run(t.Context(), parseCase(t, "node a "+tc.directive+"\n----\nok\n"), cfg)
		denied := res.Counts().Facts[outcome.Denied] == 1
		if res.Verdict != tc.want || denied != (tc.want == verdict.Pass) || denied == strings.Contains(res.Cause, "PING is refused: "+tc.reply) {
			t.Errorf("%s, %s: %s %s; facts %s", tc.directive, tc.reply, res.Verdict, res.Cause, res.Counts().Facts)
		}
	}
}
