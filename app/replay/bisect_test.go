package replay

import (
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The case of such a finding shows it under the cause of a step "dataset same".
func TestCaseShowsTheWrongDataOfTheSwarm(t *testing.T) {
	differsIn := func(aspect string) *verdict.Result {
		text := "its data differs in " + aspect
		return &verdict.Result{Causes: []verdict.Cause{{
			Kind: "invariant", Key: "invariant " + text + ": key '': noted '', now ''", Title: "target: invariant at dataset: " + text + `: key "k": noted "[g]", now "[]"`,
		}}}
	}
	for _, cause := range []string{
		"invariant swarm replicas: a replica differs from its master in the consumers of a stream after XCLAIM",
		"invariant swarm restarts: a reload changes the consumers of a stream",
	} {
		f := &Finding{Kind: "invariant", Cause: cause}
		if !f.ShownBy(differsIn("the consumers of a stream")) || f.ShownBy(differsIn("the set of keys")) {
			t.Errorf("%s: want it shown by its own aspect, and by no other", cause)
		}
	}
}

func TestOnlyItsOwnChangeMakesACommitBad(t *testing.T) {
	traceOf := func(about string) string { return "# two builds differ in " + about + "\nswarm 1\nnodes master\n" }
	s := &Saved{Bug: &bugs.Bug{Kind: tracker.Trace, Text: []byte(traceOf("GET"))}}
	for name, row := range map[string]struct {
		changed []string
		also    outcome.Outcome
		want    int
	}{
		"no change":                  {nil, outcome.Equal, exit.BisectGood},
		"another change":             {[]string{"GETRANGE"}, outcome.Different, exit.BisectGood},
		"its own, after another":     {[]string{"GETRANGE", "GET"}, outcome.AfterExcuse, exit.BisectBad},
		"another that may hide it":   {[]string{"SET"}, outcome.AfterExcuse, exit.BisectSkip},
		"a crash that ends the runs": {nil, outcome.AfterFailure, exit.BisectSkip},
	} {
		sum := &campaign.Summary{Outcomes: outcome.Counts{Facts: outcome.Tally{row.also: 1}}}
		for _, about := range row.changed {
			g := &triage.Finding{Path: filepath.Join(t.TempDir(), "repro.trace")}
			setuptest.Write(t, g.Path, traceOf(about))
			sum.Findings = append(sum.Findings, g)
		}
		if got, line := s.BisectPair(sum); got != row.want {
			t.Errorf("%s: want %d, got %d: %s", name, row.want, got, line)
		}
	}
}
