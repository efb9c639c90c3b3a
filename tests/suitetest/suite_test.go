package suitetest

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const header = "# A test.\n\n" + casetest.RedirectHeader + "deadline: 20s\n\n"

func parseCase(t *testing.T, steps string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, "test/case.case", header+steps)
}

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

func TestRunAllStopsWithItsContext(t *testing.T) {
	longtest.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	results := runner.RunAll(ctx, copies(t, 3), runner.Config{Target: faketest.New(nil), Mode: "strict"}, 1, runner.Events{
		Finished: func(*scenario.Case, *verdict.Result) { cancel() },
	})
	if results[0] == nil || results[2] != nil {
		t.Errorf("after a cancel in the first case: results are %v", results)
	}
}

// A case that the end of the suite cut short has no result: it says nothing of a server.
func TestRunAllDropsWhatWasCutShort(t *testing.T) {
	longtest.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	long := parseCase(t, "node a\n----\nok\n\na PING\n----\n+PONG\n\nhold a for=15s\nPING\n----\n+PONG\n")
	cfg := runner.Config{Target: faketest.New(nil), Mode: "strict", OnStep: func(s *verdict.Step) {
		if s.Text == "a PING" {
			cancel()
		}
	}}
	finished := 0
	results := runner.RunAll(ctx, []*scenario.Case{long}, cfg, 1,
		runner.Events{Finished: func(*scenario.Case, *verdict.Result) { finished++ }})
	if results[0] != nil || finished != 0 {
		t.Errorf("the case that was cut short: %+v, finished %d", results[0], finished)
	}
}
