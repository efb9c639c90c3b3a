package report

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestScoreSaysIfItLacksCases(t *testing.T) {
	passed := evidence.CaseEntry{Case: "a", Verdict: verdict.Pass, Answers: outcome.Answers{"GET": {Same: 1}}}
	ending := func(v verdict.Verdict, o outcome.Outcome) evidence.CaseEntry {
		return evidence.CaseEntry{Case: "b", Verdict: v, Outcomes: outcome.Counts{Steps: outcome.Tally{o: 1}}}
	}
	for name, row := range map[string]struct {
		sum   evidence.Summary
		other evidence.CaseEntry
		want  string
	}{
		"complete":                      {other: ending(verdict.Fail, outcome.Different)},
		"a skip line counts against it": {other: ending(verdict.Skip, outcome.Skipped)},
		"a selection":                   {sum: evidence.Summary{Unselected: 1}, other: passed, want: " (selected cases)"},
		"stopped":                       {sum: evidence.Summary{Interrupted: true}, other: passed, want: " (selected cases)"},
		"too slow":                      {other: ending(verdict.Skip, outcome.TooSlow), want: " (1 case left out)"},
		"not on this machine":           {other: ending(verdict.Skip, outcome.Unavailable), want: " (1 case left out)"},
		"the reference fails":           {other: ending(verdict.OracleFault, outcome.ReferenceFails), want: " (1 case left out)"},
		"the harness fails":             {other: ending(verdict.Unknown, outcome.Harness), want: " (1 case left out)"},
	} {
		row.sum.Command, row.sum.Cases = "run", []evidence.CaseEntry{passed, row.other}
		c := compatibilityOf(&row.sum)
		for text, want := range map[string]string{
			string(c.badge()):           "answers" + row.want + `"`,
			string(c.markdown()):        prose(c.Reference+row.want) + "**",
			compatibilityText(&row.sum): c.Reference + row.want + "\n",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("%s: want %q in %.300s", name, want, text)
			}
		}
	}
}

func TestScoreSaysHowManyAnswersTheTargetDidNotGetTo(t *testing.T) {
	for unreached, want := range map[int]bool{0: false, 3: true} {
		entry := evidence.CaseEntry{Case: "a", Verdict: verdict.Fail, Answers: outcome.Answers{"GET": {Same: 1, Unreached: unreached}}}
		text := compatibilityText(&evidence.Summary{Command: "run", Cases: []evidence.CaseEntry{entry, entry}})
		if strings.Contains(text, "did not get to 6 answers") != want || strings.Contains(text, "did not get to") != want {
			t.Errorf("with %d unreached answers in each of two cases: %s", unreached, text)
		}
	}
}
