//go:build slow

package triage_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// A state that the oracle leaves by itself within a moment cannot be demanded of the target. One that lasts can.
func TestPassingState(t *testing.T) {
	t.Parallel()
	reference := oracletest.Redis(t)
	// The target takes EXISTS for STRLEN, so it never sees a key with an empty value.
	target := fuzztest.Configured(reference, [2]string{"rename-command", `EXISTS ""`}, [2]string{"RENAME-COMMAND", "STRLEN EXISTS"})
	expiring := func(ttl string) *scenario.Case {
		return casetest.Parse(t, "x.case", "node a cluster-enabled=no\n----\n\na SET k \"\" PX "+ttl+"\n----\n\na EXISTS k\n----\n")
	}
	seen := runner.Run(t.Context(), expiring("250000"), runner.Config{Oracle: reference, Target: target, Explore: true})
	for ttl, want := range map[string]verdict.Verdict{"250": verdict.Known, "250000": verdict.Fail} {
		tri := triage.New(triage.Options{Oracle: reference, Target: target, Times: 2})
		if g := add(t, tri, triage.Candidate{Case: expiring(ttl), Kind: causekey.Divergence, Result: seen, Small: true}); g.Verdict() != want {
			t.Errorf("PX %s: %+v", ttl, g)
		}
	}
}

// A server that was held up shows the state of a moment before. Here the target has once shown a key that had expired during a hold.
func TestTargetThatWasBehind(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	reference := oracletest.Redis(t)
	expiring := func(ttl string) *scenario.Case {
		return casetest.Parse(t, "x.case", "node a cluster-enabled=no\n----\n\na SET k v PX "+ttl+"\n----\n\n"+
			"hold a for=4s\nPING\n----\n+PONG\n\na EXISTS k\n----\n")
	}
	seen := runner.Run(t.Context(), expiring("3900"), runner.Config{Oracle: reference, Target: reference, Explore: true, SkipEnd: true})
	last := &seen.Steps[len(seen.Steps)-1]
	seen.Verdict, last.Verdict, last.Target.Lines = verdict.Fail, verdict.Fail, []string{":1"}
	for ttl, want := range map[string]verdict.Verdict{"3900": verdict.Known, "1": verdict.Unknown} {
		tri := triage.New(triage.Options{Oracle: reference, Target: reference, Times: 1})
		if g := add(t, tri, triage.Candidate{Case: expiring(ttl), Kind: causekey.Divergence, Result: seen}); g.Verdict() != want {
			t.Errorf("PX %s: %+v", ttl, g)
		}
	}
}
