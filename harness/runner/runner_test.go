package runner

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const header = "# A test.\n\n" + casetest.RedirectHeader + "deadline: 20s\n\n"

func parseCase(t *testing.T, steps string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, "test/case.case", header+steps)
}

// runAlone runs steps on a target, against their expected blocks.
func runAlone(t *testing.T, target oracle.Driver, steps string) *verdict.Result {
	t.Helper()
	return Run(t.Context(), parseCase(t, steps), Config{Target: target, Seed: 1, Mode: verdict.Strict})
}

// wantResult checks the verdict, and that the explanation contains cause.
func wantResult(t *testing.T, res *verdict.Result, want verdict.Verdict, cause string) {
	t.Helper()
	if res.Verdict != want || !strings.Contains(res.Cause, cause) {
		t.Errorf("got %s (%s), want %s (%s)", res.Verdict, res.Cause, want, cause)
	}
}

const nodeA = "node a\n----\nok\n\n"

const setGet = `node a
----
ok

a SET foo bar
----
+OK

a GET foo
----
"bar"
`

func TestVerdicts(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const lateReply = nodeA + "wait a within=30s\nGET late\n----\n\"x\"\n\na GET other\n----\n$-1\n"
	late := map[string]string{"GET LATE": "late:$1\r\nx\r\n"}
	wrong := map[string]string{"GET FOO": "$3\r\nbaz\r\n"}
	for _, tc := range []struct {
		what           string
		steps          string
		oracle, target map[string]string
		noOracle       bool
		want           verdict.Verdict
		cause          string
	}{
		{what: "all agree", steps: setGet, want: verdict.Pass},
		{what: "target differs", steps: setGet, target: wrong, want: verdict.Fail, cause: `baz`},
		{what: "target differs from the recording", steps: setGet, noOracle: true, target: wrong, want: verdict.Fail, cause: `baz`},
		{what: "oracle differs from the recording", steps: setGet, oracle: wrong, target: wrong, want: verdict.Unknown, cause: "recording"},
		{what: "both differ from each other and the recording", steps: setGet, oracle: wrong, target: map[string]string{"GET FOO": "$-1\r\n"}, want: verdict.Fail},
		{what: "target crashes", steps: setGet, target: map[string]string{"GET FOO": "die"}, want: verdict.Fail, cause: "crash of a"},
		{what: "oracle crashes", steps: setGet, oracle: map[string]string{"GET FOO": "die"}, want: verdict.OracleFault, cause: "crash of a"},
		{what: "target crashes with a report", steps: setGet, target: map[string]string{"GET FOO": "report"}, want: verdict.Fail, cause: "crash of a"},
		{what: "target hangs up", steps: setGet, target: map[string]string{"GET FOO": "close"}, want: verdict.Fail, cause: "closed"},
		{what: "target never replies", steps: setGet, target: map[string]string{"GET FOO": "hang"}, want: verdict.Fail, cause: "nothing"},
		{what: "a late reply belongs to its own poll", steps: lateReply, noOracle: true, target: late, want: verdict.Pass},
		{what: "condition met", steps: nodeA + "wait a within=2s\nGET foo\n----\n$-1\n", noOracle: true, want: verdict.Pass},
		{what: "condition never met", steps: nodeA + "wait a within=200ms\nGET foo\n----\n\"bar\"\n", noOracle: true, want: verdict.Fail},
		{what: "held", steps: nodeA + "hold a for=200ms\nGET foo\n----\n$-1\n", noOracle: true, want: verdict.Pass},
		{what: "not held", steps: nodeA + "hold a for=200ms\nGET foo\n----\n\"bar\"\n", noOracle: true, want: verdict.Fail},
		{what: "target talks nonsense", steps: setGet, target: map[string]string{"GET FOO": "?what\r\n"}, want: verdict.Fail, cause: "malformed reply"},
		{what: "error reply differs", steps: setGet, target: map[string]string{"SET FOO BAR": "-ERR no\r\n"}, want: verdict.Fail, cause: "-ERR no"},

		{what: "bad id", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk("X" + line1[1:])}, want: verdict.Fail, cause: "40 digits and small letters"},
		{what: "address", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk(strings.Replace(line1, "127.0.0.1", "1.2.3", 1))}, want: verdict.Fail, cause: "not an address"},
		{what: "port", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk(strings.Replace(line1, ":7000", ":0", 1))}, want: verdict.Fail, cause: "not a port"},
		{what: "no address, only named", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk(line1 + noAddressLine("fail?"))}, want: verdict.Pass},
		{what: "no address in a handshake", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk(line1 + noAddressLine("handshake"))}, want: verdict.Fail, cause: "not a port"},
		{what: "no address, a master", steps: setGet, target: map[string]string{"CLUSTER NODES": bulk(line1 + noAddressLine("master,fail?"))}, want: verdict.Fail, cause: "not a port"},
		{what: "role", steps: setGet, target: map[string]string{"ROLE": "*1\r\n$5\r\nslave\r\n"}, want: verdict.Fail, cause: "ROLE says"},
		{what: "info", steps: setGet, target: map[string]string{"INFO REPLICATION": bulk("# Replication\r\nrole:slave\r\n")}, want: verdict.Fail, cause: "role:master"},
		{what: "slot count", steps: setGet, target: map[string]string{"CLUSTER COUNTKEYSINSLOT 12182": ":2\r\n"}, want: verdict.Fail, cause: "COUNTKEYSINSLOT 12182 is 2"},
		{what: "key of another slot", steps: setGet, target: map[string]string{"CLUSTER GETKEYSINSLOT 12182 1000000": "*1\r\n$1\r\nx\r\n"}, want: verdict.Fail, cause: "hashes to 16287"},
		{what: "DBSIZE", steps: setGet, target: map[string]string{"DBSIZE": ":7\r\n"}, want: verdict.Fail, cause: "DBSIZE is 7"},
		{what: "DBSIZE counts keys whose time is over", steps: setGet, target: map[string]string{"DBSIZE": ":7\r\n", "INFO KEYSPACE": bulk("# Keyspace\r\ndb0:keys=7,expires=7,avg_ttl=0\r\n")}, want: verdict.Pass},
		{what: "DBSIZE counts more than keys whose time is over", steps: setGet, target: map[string]string{"DBSIZE": ":8\r\n", "INFO KEYSPACE": bulk("# Keyspace\r\ndb0:keys=8,expires=6,avg_ttl=0\r\n")}, want: verdict.Fail, cause: "DBSIZE is 8"},
		{what: "DBSIZE, no key has a time", steps: setGet, target: map[string]string{"DBSIZE": ":7\r\n", "INFO KEYSPACE": bulk("# Keyspace\r\ndb0:keys=7,expires=0,avg_ttl=0\r\n")}, want: verdict.Fail, cause: "DBSIZE is 7"},
		{what: "a command named COMMAND", steps: "node a\n----\nok\n\na COMMAND GETKEYS GET foo\n----\n*1\n  \"foo\"\n", target: map[string]string{"COMMAND GETKEYS GET FOO": "*1\r\n$3\r\nfoo\r\n"}, noOracle: true, want: verdict.Pass},
		{what: "a harness fault ends the case", steps: "node a\n----\nok\n\na GET foo | bar\n----\nx\n\na GET foo\n----\n\"bar\"\n", noOracle: true, target: map[string]string{"GET FOO": ":1\r\n"}, want: verdict.Unknown, cause: "a pipe takes the fields of a text"},
		{what: "fresh connection after an error", steps: "node a\n----\nok\n\na NONSENSE\n----\n-ERR unknown command\n", target: map[string]string{"EVAL_RO RETURN 1 0": "close"}, want: verdict.Fail, cause: "fresh connection"},
		{what: "SAVECONFIG", steps: setGet, target: map[string]string{"CLUSTER SAVECONFIG": "-ERR disk\r\n"}, want: verdict.Fail, cause: "SAVECONFIG answers"},
		{what: "restart", steps: setGet, target: map[string]string{"(restart)": "corrupt nodes.conf"}, want: verdict.Fail, cause: "does not start again"},
		{what: "the same of the oracle", steps: setGet, oracle: map[string]string{"DBSIZE": ":7\r\n"}, want: verdict.OracleFault, cause: "DBSIZE is 7"},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			cfg := Config{Target: faketest.New(tc.target), Seed: 1, Mode: "strict"}
			if !tc.noOracle {
				cfg.Oracle = faketest.New(tc.oracle)
			}
			res := Run(t.Context(), parseCase(t, tc.steps), cfg)
			wantResult(t, res, tc.want, tc.cause)
			if (res.Reason != "") != (tc.want == verdict.Fail) {
				t.Errorf("reason code of a %s is %q", res.Verdict, res.Reason)
			}
		})
	}
}

// line1 is a healthy line of CLUSTER NODES.
const line1 = "0000000000000000000000000000000000000abc 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n"

// noAddressLine is the line of a node without an address.
func noAddressLine(flags string) string {
	return "0000000000000000000000000000000000000def :0@0 " + flags + " - 0 0 0 disconnected\n"
}

func bulk(s string) string { return "$" + strconv.Itoa(len(s)) + "\r\n" + s + "\r\n" }

// A wrong ROLE fails at the end, and no sooner.
func TestProbeAtEnd(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := parseCase(t, setGet)
	c.Header.ProbeAtEnd = true
	res := Run(t.Context(), c, Config{Target: faketest.New(map[string]string{"ROLE": "*1\r\n$5\r\nslave\r\n"}), Mode: "strict"})
	wantResult(t, res, verdict.Fail, "invariants at the end")
}

func TestDigests(t *testing.T) {
	longtest.Slow(t)
	run := func(seed uint64, answers map[string]string) *verdict.Result {
		return Run(t.Context(), parseCase(t, setGet), Config{Target: faketest.New(answers), Seed: seed, Mode: "strict"})
	}
	a, b, other := run(1, nil), run(1, nil), run(2, nil)
	if a.InputDigest != b.InputDigest || a.OutputDigest != b.OutputDigest {
		t.Error("equal input and behavior give other digests")
	}
	if a.InputDigest == other.InputDigest {
		t.Error("another seed gives the same input digest")
	}
	if wrong := run(1, map[string]string{"GET FOO": "$-1\r\n"}); wrong.OutputDigest == a.OutputDigest {
		t.Error("another answer gives the same output digest")
	}
}

func TestRecord(t *testing.T) {
	longtest.Slow(t)
	src := header + strings.ReplaceAll(setGet, `"bar"`, `"old"`)
	out, _, err := Record(t.Context(), "test/case.case", []byte(src), faketest.New(nil), 1)
	if err != nil {
		t.Fatal(err)
	}
	if text := string(out); !strings.Contains(text, "a GET foo\n----\n\"bar\"\n") || !strings.Contains(text, "recorded: redis 8.6.3") {
		t.Errorf("recorded:\n%s", text)
	}
	windows := func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }
	if saved, _, err := Record(t.Context(), "test/case.case", []byte(windows(src)), faketest.New(nil), 1); err != nil || string(saved) != windows(string(out)) {
		t.Errorf("of a file of Windows: %v\n%q", err, saved)
	}
	ours := faketest.New(nil)
	ours.Product = "slotnode"
	if _, _, err := Record(t.Context(), "test/case.case", []byte(src), ours, 1); err == nil {
		t.Error("a case was recorded from our own node")
	}
	crashing := faketest.New(map[string]string{"GET FOO": "die"})
	if _, _, err := Record(t.Context(), "test/case.case", []byte(src), crashing, 1); err == nil {
		t.Error("a crash was recorded as an answer")
	}
}

// A case that is interrupted or times out between two steps has not passed.
func TestCutShortBetweenSteps(t *testing.T) {
	longtest.Slow(t)
	c := parseCase(t, "puppet p\n----\nok\n\npuppet q\n----\nok\n\npuppet s\n----\nok\n")
	ctx, cancel := context.WithCancel(t.Context())
	res := Run(ctx, c, Config{Target: faketest.New(nil), Mode: "strict", OnStep: func(*verdict.Step) { cancel() }})
	if res.Verdict != verdict.Unknown || len(res.Steps) != 2 || !strings.Contains(res.Cause, "context canceled") {
		t.Errorf("after %d of 3 steps the verdict is %s (%s)", len(res.Steps), res.Verdict, res.Cause)
	}
}

func TestWaitFailsAtOnceWhenTheNodeDies(t *testing.T) {
	longtest.Slow(t)
	start := time.Now()
	res := runAlone(t, faketest.New(map[string]string{"GET FOO": "die"}), nodeA+"wait a within=19s\nGET foo\n----\n\"bar\"\n")
	wantResult(t, res, verdict.Fail, "crash of a")
	if took := time.Since(start); took > 15*time.Second {
		t.Errorf("it waited %v for a dead node", took)
	}
}

func TestPuppet(t *testing.T) {
	longtest.Slow(t)
	steps := `node a
----
ok

puppet p role=master slots=0-9 auto=pong
----
ok

puppet q
----
ok

q dial p
----
ok

q send PING
----
ok

q recv PONG within=5s link=out
----
PONG sender=$p.id
  ver=1 port=$p.port pport=0 cport=$p.cport ip=-
  currentEpoch=0 configEpoch=0 offset=0
  slots=0-9 replicaof=-
  flags=master,myself state=ok mflags=000000

q close
----
ok

p recv within=5s link=in1
----
PING sender=$q.id
  ver=1 port=$q.port pport=0 cport=$q.cport ip=-
  currentEpoch=0 configEpoch=0 offset=0
  slots=- replicaof=-
  flags=master,myself state=ok mflags=000000

p recv within=5s link=in1
----
closed

p recv within=100ms
----
nothing
`
	res := runAlone(t, faketest.New(nil), steps)
	if res.Verdict != verdict.Pass {
		t.Errorf("verdict is %s (%s)\n%s", res.Verdict, res.Cause, res.Sides[verdict.Target].Transcript)
	}
	if !slices.ContainsFunc(res.Sides[verdict.Target].Frames, func(f verdict.Frame) bool { return f.Bus }) {
		t.Error("the evidence has no bus traffic")
	}
}

// A run with the accelerated clock counts if it passed, or if a server itself failed.
func TestMayBeTiming(t *testing.T) {
	t.Parallel()
	fault := func(kind verdict.FaultKind) []verdict.Step {
		return []verdict.Step{{Target: &verdict.Answer{}}, {Target: &verdict.Answer{Fault: &verdict.Fault{Kind: kind}}}}
	}
	for _, tc := range []struct {
		verdict verdict.Verdict
		steps   []verdict.Step
		want    bool
	}{
		{verdict.Pass, nil, false},
		{verdict.Skip, nil, false},
		{verdict.Fail, nil, true},
		{verdict.Unknown, fault(verdict.FaultHarness), true},
		{verdict.Fail, fault(verdict.FaultCrash), false},
		{verdict.Fail, fault(verdict.FaultHang), false},
		{verdict.Fail, fault(verdict.FaultInvariant), false},
	} {
		if got := mayBeTiming(&verdict.Result{Verdict: tc.verdict, Steps: tc.steps}); got != tc.want {
			t.Errorf("%s %v: %t", tc.verdict, tc.steps, got)
		}
	}
}
