package report

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func TestFirstLineSaysWhatToImplement(t *testing.T) {
	const bus, meet = "needs Redis's cluster bus, which both sides lack", "needs CLUSTER MEET, which both sides lack"
	for compared, want := range map[int]string{1: "passed; for 1 case that could not be compared, implement CLUSTER MEET", 100: "passed"} {
		s := &evidence.Summary{Command: "run", Policy: outcome.Policy{ReferenceKind: refkind.OtherBuild}}
		s.Outcomes.Steps.Add(outcome.Equal, compared)
		for _, c := range [][2]string{{"bus", bus}, {"bus", bus}, {"routing", meet}} {
			lost := outcome.Counts{Steps: outcome.Tally{outcome.ReferenceLacks: 10}}
			s.Cases = append(s.Cases, evidence.CaseEntry{Verdict: verdict.Skip, Profile: c[0], Cause: c[1], Outcomes: lost})
			s.Outcomes.Merge(lost)
		}
		if got := firstLine(string(must(Markdown(s)))); got != "## slotdiff run: "+want {
			t.Errorf("with %d steps compared: %s", compared, got)
		}
	}
}
