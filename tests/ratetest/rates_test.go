//go:build slow

package ratetest_test

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

const oneCommand = "node a\n----\nok\n\na SET k v\n----\n+OK\n"

// This is how run and the sheets of fuzz sweep are judged. It is not in package runner, whose tests pay for the race detector.
func TestErrorRatesOfCases(t *testing.T) {
	c := casetest.Parse(t, "x.case", oneCommand)
	ratetest.CheckOnServers(t, "SET k v", func(ctx context.Context, _ *testing.T, s ratetest.Sides) bool {
		cfg := runner.Config{Oracle: s.Reference, Target: s.Target, Mode: verdict.Strict, ReferenceKind: refkind.OtherBuild, SkipEnd: true}
		return runner.Decide(ctx, c, cfg, nil).Counts().Has(outcome.Different)
	})
}

// No engine reports the crash, so that only the register has it.
func TestErrorRatesOfRows(t *testing.T) {
	c := casetest.Parse(t, "x.case", oneCommand)
	ratetest.CheckOnServers(t, "SET k v", func(ctx context.Context, t *testing.T, s ratetest.Sides) bool {
		runner.Run(ctx, c, runner.Config{Oracle: s.Reference, Target: s.Target, Explore: true, SkipEnd: true})
		return s.Blames(ctx, t, nil)
	})
}
