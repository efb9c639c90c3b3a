package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

const setGetGet = setGet + `
a GET foo2
----
$-1

a GET foo3
----
$-1
`

// byWords names a difference by the command of its step, and a fault by its kind. Those in list are accepted.
func byWords(list ...string) func(*scenario.Case, *verdict.Result, *verdict.Step) []verdict.Cause {
	return func(_ *scenario.Case, _ *verdict.Result, step *verdict.Step) []verdict.Cause {
		key := step.Text
		if t := step.Target; t != nil && t.Fault != nil {
			key = string(t.Fault.Kind)
		}
		c := verdict.Cause{Key: key, Line: step.Line}
		for _, k := range list {
			if name, ends := strings.CutPrefix(k, "end "); name == key {
				c.Known, c.Ends = "decided", ends
			}
		}
		return []verdict.Cause{c}
	}
}

// An accepted difference does not end a case, and does not hide later ones.
func TestKnownDifferences(t *testing.T) {
	longtest.Slow(t)
	get := map[string]string{"GET FOO": "$3\r\nbaz\r\n"}
	with := func(more ...string) map[string]string {
		out := map[string]string{"GET FOO": get["GET FOO"]}
		for i := 0; i < len(more); i += 2 {
			out[more[i]] = more[i+1]
		}
		return out
	}
	nodes := strings.Replace(line1, "127.0.0.1", "1.2.3", 1)
	for _, tc := range []struct {
		what           string
		known          []string
		oracle, target map[string]string
		noOracle       bool
		want           verdict.Verdict
		causes         string
		steps          int
		early          string
	}{
		{what: "known", known: []string{"a GET foo"}, target: get, want: verdict.Known, causes: "a GET foo", steps: 5},
		{what: "known, of the recording", known: []string{"a GET foo"}, target: get, noOracle: true, want: verdict.Known, causes: "a GET foo", steps: 5},
		{what: "not known", target: get, want: verdict.Fail, causes: "a GET foo", steps: 3},
		{what: "a new one behind it", known: []string{"a GET foo"}, target: with("GET FOO3", ":2\r\n"), want: verdict.Fail, causes: "a GET foo, a GET foo3", steps: 5},
		{what: "two", known: []string{"a GET foo", "a GET foo3"}, target: with("GET FOO3", ":2\r\n"), want: verdict.Known, causes: "a GET foo, a GET foo3", steps: 5},
		{what: "a crash behind it", known: []string{"a GET foo", "crash"}, target: with("GET FOO2", "die"), want: verdict.Fail, causes: "a GET foo, crash", steps: 4},
		{what: "the end", known: []string{"end a GET foo"}, target: get, want: verdict.Known, causes: "a GET foo", steps: 3, early: "decided"},
		{what: "a broken invariant", known: []string{"invariant"}, target: map[string]string{"CLUSTER NODES": bulk(nodes)}, want: verdict.Known, causes: "invariant", steps: 5},
		{what: "another answer beside a broken invariant", known: []string{"invariant"}, target: with("CLUSTER NODES", bulk(nodes)), want: verdict.Fail, causes: "invariant, a GET foo", steps: 3},
		{what: "the oracle is off the recording", known: []string{"a GET foo"}, target: with("GET FOO2", ":3\r\n"), oracle: map[string]string{"GET FOO2": ":3\r\n"}, want: verdict.Known, causes: "a GET foo", steps: 4, early: "reference no longer matches"},
		{what: "another broken invariant there", known: []string{"a GET foo"}, target: with("GET FOO2", "-ERR x\r\n", "EVAL_RO RETURN 1 0", "close"), oracle: map[string]string{"GET FOO2": ":3\r\n"}, want: verdict.Fail, causes: "a GET foo, invariant", steps: 4},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			cfg := Config{Target: faketest.New(tc.target), Seed: 1, Mode: "strict", Causes: byWords(tc.known...), SkipEnd: true}
			if !tc.noOracle {
				cfg.Oracle = faketest.New(tc.oracle)
			}
			res := Run(t.Context(), parseCase(t, setGetGet), cfg)
			var causes []string
			for _, c := range res.Causes {
				if len(causes) == 0 || causes[len(causes)-1] != c.Key {
					causes = append(causes, c.Key)
				}
			}
			if got := strings.Join(causes, ", "); res.Verdict != tc.want || got != tc.causes || len(res.Steps) != tc.steps {
				t.Errorf("%s (%s), causes %s, %d steps; want %s, %s, %d", res.Verdict, res.Cause, got, len(res.Steps), tc.want, tc.causes, tc.steps)
			}
			if tc.want == verdict.Known && res.Cause != "decided" {
				t.Errorf("cause %q, want the reason why it is known", res.Cause)
			}
			if (tc.early == "") != (res.EndedEarly == "") || !strings.Contains(res.EndedEarly, tc.early) {
				t.Errorf("ended early: %q, want %q", res.EndedEarly, tc.early)
			}
		})
	}
}

func TestSkippedByName(t *testing.T) {
	res := Run(t.Context(), parseCase(t, setGet), Config{Target: faketest.New(nil), Mode: "strict", Skip: func(c *scenario.Case) string { return "not " + c.Name() }})
	if res.Verdict != verdict.Skip || res.Cause != "not test/case" || res.Steps != nil {
		t.Errorf("%s, %s, %d steps", res.Verdict, res.Cause, len(res.Steps))
	}
}
