package report

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestHint(t *testing.T) {
	for cause, want := range map[string]bool{
		"divergence CLUSTER RESET: +OK, not -ERR syntax error": true,
		"divergence GET: closed, not bulk":                     false,
	} {
		s := &evidence.Summary{Command: "run", Cases: []evidence.CaseEntry{
			{Case: "predispatch/cluster_subcommands_under_restrictions", Verdict: verdict.Fail, Causes: []string{cause}},
		}}
		for _, text := range []string{remarks(s), string(must(Markdown(s))), newPage(s).Hint} {
			if got := strings.Contains(text, "known bug: CLUSTER RESET"); got != want {
				t.Errorf("%s: want a hint: %v, got %q", cause, want, text)
			}
		}
	}
}

func TestOnlyAHangThatEndedSuggestsASlowdown(t *testing.T) {
	for _, later := range []bool{true, false} {
		step := evidence.StepEntry{Verdict: verdict.Fail, Target: &evidence.AnswerEntry{Fault: "hang of a", AnsweredLater: later}}
		hang := finding{fatal: true, first: &evidence.CaseEntry{Phases: []evidence.Phase{{Bad: []evidence.StepEntry{step}}}}}
		if text := strings.Join(nextSteps(&evidence.Summary{Command: "run", ExitCode: 1}, []finding{hang}, ""), "\n"); strings.Contains(text, "--slowdown") != later {
			t.Errorf("answered later: %v, got %q", later, text)
		}
	}
}

func TestPageKeepsTheOrderOfCauses(t *testing.T) {
	p := newPage(&evidence.Summary{Causes: []evidence.CauseEntry{
		{Cause: "suspected", Kind: "divergence", Count: 1}, {Cause: "frequent", Kind: "divergence", Count: 9},
	}})
	if got := p.Causes[0].Cause; got != "suspected" {
		t.Errorf("the first cause is %q", got)
	}
}
