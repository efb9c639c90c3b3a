package triage_test

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/fuzz/inquiry"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/test/ratetest"
)

// fuzz cases and fuzz sweep hand over the run that has failed. fuzz commands has only a stream, and says whether both sides have failed on it.
func TestErrorRatesOfCandidates(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c, err := runner.Validate(steps("node a", "a GET foo"))
	if err != nil {
		t.Fatal(err)
	}
	c.Path = "x.case"
	for _, engine := range []string{"cases", "commands", "no engine"} {
		t.Run(engine, func(t *testing.T) {
			ratetest.Check(t, 10, func(t *testing.T, reference, target *ratetest.Build) bool {
				o := triage.Options{Oracle: reference.Driver("GET FOO"), Target: target.Driver("GET FOO"), OnlyNew: true}
				res := runner.Run(t.Context(), c, runner.Config{Oracle: o.Oracle, Target: o.Target, Explore: true})
				tri, seen := triage.New(o), triage.Candidate{Case: c, Kind: triage.TargetCrash, Note: "target: " + res.Steps[1].Target.Fault.Detail}
				switch tri.StopReducing(); {
				case engine == "cases":
					seen.Result = res
				case res.Steps[1].Oracle.Fault != nil:
					seen.Asked = &inquiry.Answer{OnBoth: true}
				}
				if engine != "no engine" {
					add(t, tri, seen)
				}
				if err := tri.Close(); err != nil {
					t.Fatal(err)
				}
				return slices.Contains(outcomesOf(tri), outcome.Different)
			})
		})
	}
}
