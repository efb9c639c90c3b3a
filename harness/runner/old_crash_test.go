//go:build slow

package runner_test

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The first case crashes both builds. The second does so with the same signature, the target always and the reference now and then.
func TestOldCrashExcusesNoHigherRate(t *testing.T) {
	t.Parallel()
	old, both := dies("GET X", "one"), dies("GET X", "one")
	both["GET Y"] = "die"
	reference, failures := living(old, old, old, old, both), register.New()
	reference.cycle = true
	cfg := runner.Config{
		Oracle: failures.Reference.Watch(reference), Target: failures.Target.Watch(living(both)), Mode: verdict.Strict, ReferenceKind: refkind.OtherBuild,
	}
	for i, want := range []outcome.Outcome{outcome.Inherited, outcome.Different} {
		c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na GET "+"xy"[i:i+1]+"\n----\n$-1\n")
		if got := runner.Decide(t.Context(), c, cfg, nil).Counts(); !got.Has(want) {
			t.Errorf("case %d: %v, want %s", i+1, got.Steps, want)
		}
	}
}
