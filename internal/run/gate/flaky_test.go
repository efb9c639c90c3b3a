package gate

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestExitCodeOfAFlakyCase(t *testing.T) {
	answer := func(line string, seconds int) *verdict.Answer {
		return &verdict.Answer{Lines: []string{line}, Duration: time.Duration(seconds) * time.Second}
	}
	const wait, down, up = "wait a within=20s\nCLUSTER INFO | cluster_state", "cluster_state:fail", "cluster_state:ok"
	for _, tc := range []struct {
		what, step        string
		reference, target *verdict.Answer
		want              int
	}{
		{"a wrong reply", "a GET k", nil, answer(":2", 0), 2},
		{"a wrong state", "snapshot", answer("a keys: 1", 0), answer("a keys: 0", 0), 2},
		{"a wrong packet", "p recv a within=1s", answer("PING", 0), answer("FAIL", 0), 2},
		{"a target that is far behind", wait, answer(up, 2), answer(down, 20), 2},
		{"both sides are slow", wait, answer(up, 12), answer(down, 20), 0},
		{"no live reference", wait, nil, answer(down, 20), 0},
		{"a packet that is a moment late", "p recv a within=1s", answer("PING", 0), answer("nothing", 1), 0},
		{"a packet that never comes", "p recv a within=10s", answer("PING", 0), answer("nothing", 10), 2},
	} {
		step := verdict.Step{Text: tc.step, Verdict: verdict.Fail, Oracle: tc.reference, Target: tc.target}
		first := &verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}
		flaky := &verdict.Result{Verdict: verdict.Pass, Again: &verdict.Retries{Plays: 3, First: first}}
		if got := new(Gate).exitCode(0, []*verdict.Result{flaky}); got != tc.want {
			t.Errorf("%s: exit code %d, want %d", tc.what, got, tc.want)
		}
	}
}
