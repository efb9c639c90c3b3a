package runner_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The server of a built-in baseline has no answer in the second cell. Any reply passes there and is counted, but nothing else does.
func TestCellThatABaselineHasNoAnswerFor(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "matrix/x.case", "recorded: redis 8.6.3\n\nnode a\n----\nok\n\na columns A=own\n----\nok\n\n"+
		"a row ECHO\noptions=1 type=string\nECHO first\nECHO second\n----\n* +right\n")
	like := func(*scenario.Case) []*panel.Recording {
		answers := map[int][]string{3: {"A2 not sent: the reference has bug x", "* +right"}}
		return []*panel.Recording{{Server: oracle.ParseShort("valkey 9.1.2"), Answers: answers}}
	}
	const right, wrong = "+right\r\n", "+wrong\r\n"
	for name, row := range map[string]struct {
		first, second string
		want          verdict.Verdict
		held          int
	}{
		"both are right":          {right, right, verdict.Pass, 0},
		"that cell is wrong":      {right, wrong, verdict.Pass, 1},
		"the other cell is wrong": {wrong, right, verdict.Fail, 0},
		"both are wrong":          {wrong, wrong, verdict.Fail, 1},
		"a crash in that cell":    {right, "die", verdict.Fail, 0},
	} {
		target := faketest.New(map[string]string{"ECHO FIRST": row.first, "ECHO SECOND": row.second})
		res := runner.Run(t.Context(), c, runner.Config{Target: target, Mode: verdict.Strict, SkipEnd: true, Like: like})
		if res.Verdict != row.want || len(res.Grids) == 0 || res.Grids[0].Cells[outcome.Held] != row.held {
			t.Errorf("%s: %s (%s), with the cells %+v", name, res.Verdict, res.Cause, res.Grids)
		}
	}
}
