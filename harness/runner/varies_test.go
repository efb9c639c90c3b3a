//go:build slow

package runner_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// Each process of Redis lists subcommands in an order of its own. That says nothing against the target.
func TestRandomOrderIsNotTheTargetsFault(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	text, _, err := runner.Record(t.Context(), "order.case", []byte("node a\n----\n\na COMMAND INFO acl\n----\n"), redis, 1)
	if err != nil {
		t.Fatal(err)
	}
	cases := []*scenario.Case{casetest.Parse(t, "order.case", string(text))}
	res := runner.RunAll(t.Context(), cases, runner.Config{Oracle: redis, Target: redis, Seed: 1, Mode: verdict.Strict}, 1, runner.Events{})[0]
	if res.Verdict != verdict.Unknown {
		t.Errorf("%s: %s", res.Verdict, res.Cause)
	}
}
