package runner

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestExitCodeOfAFlakyCase(t *testing.T) {
	answer := func(line string, seconds int) *verdict.Answer {
		return &verdict.Answer{Lines: strings.Split(line, "\n"), Duration: time.Duration(seconds) * time.Second}
	}
	const wait, down, up = "wait a within=20s\nCLUSTER INFO | cluster_state", "cluster_state:fail", "cluster_state:ok"
	const setUp = "node a\n----\n\nnode b\n----\n\npuppet p\n----\n\n"
	for _, tc := range []struct {
		what, step        string
		reference, target *verdict.Answer
		want              int
	}{
		{"a wrong reply", "a GET k", nil, answer(":2", 0), 2},
		{"a wrong state", "snapshot", answer("a keys: 1", 0), answer("a keys: 0", 0), 2},
		{"a wrong packet", "p recv a within=1s", answer("PING", 0), answer("FAIL", 0), 2},
		{"a target that is far behind", wait, answer(up, 2), answer(down, 20), 2},
		{"a target that alone misses a short limit", wait, answer(up, 0), answer(down, 3), 2},
		{"both sides are slow", wait, answer(up, 12), answer(down, 20), 0},
		{"a state that must not change", "hold a for=1s\nCLUSTER INFO | cluster_state", answer(up, 1), answer(down, 1), 2},
		{"a late reply in a hold", "hold a for=1s\nCLUSTER INFO | cluster_state", answer(up, 1), answer("nothing", 1), 0},
		{"a packet that must not come", "p recv a within=2s", answer("nothing", 2), answer("FAILOVER_AUTH_REQUEST", 1), 2},
		{"a node that must not exit", "a exits within=1s", answer("running", 1), answer("exited", 0), 2},
		{"a late second reply", "a recv count=2 within=1s", answer(":1\n:2", 0), answer(":1\nnothing", 1), 0},
		{"a wrong reply before a late one", "a recv count=2 within=1s", answer(":1\n:2", 0), answer(":3\nnothing", 1), 2},
		{"a reply too many", "a recv count=3 within=1s", answer(":1\nnothing", 1), answer(":1\n:2\nnothing", 1), 2},
		{"an agreement on a busy machine", "agree within=2s\nCLUSTER INFO | cluster_state", answer(up, 1), answer(down, 2), 0},
		{"no live reference", wait, nil, answer(down, 20), 0},
		{"a packet that is a moment late", "p recv a within=1s", answer("PING", 0), answer("nothing", 1), 0},
		{"a packet that never comes", "p recv a within=10s", answer("PING", 0), answer("nothing", 10), 2},
	} {
		c, err := scenario.Parse("flaky.case", []byte(setUp+tc.step+"\n----\n\n"+wait+"\n----\n"))
		if err != nil {
			t.Fatal(err)
		}
		step := verdict.Step{Line: c.StepList()[3].Line, Verdict: verdict.Fail, Want: tc.reference.Given(), Oracle: tc.reference, Target: tc.target}
		first := &verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}
		passed := step
		passed.Verdict = verdict.Pass
		trial := &judge.Case{Retries: 3, Rerun: func(context.Context) *verdict.Result {
			return &verdict.Result{Verdict: verdict.Pass, Steps: []verdict.Step{passed}}
		}}
		attempt{}.equip(trial, c, nil)
		if got := trial.Decide(t.Context(), first).Counts().ExitCode(outcome.Policy{}); got != tc.want {
			t.Errorf("%s: exit code %d, want %d", tc.what, got, tc.want)
		}
	}
}
