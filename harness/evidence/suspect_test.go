package evidence

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/diagnose"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Replays the recorded failures of every known mistake. "unknown" hides the mistake's own entry, which estimates the rate for a new bug.
func TestFirstCauseNamesTheRow(t *testing.T) {
	all, err := scenario.Load(cases.FS)
	if err != nil {
		t.Fatal(err)
	}
	dictionary, right := diagnose.Builtin(), map[string]int{}
	entries := make([]CaseEntry, len(all))
	for _, m := range dictionary {
		run := diagnose.Symptoms{}
		var causes []CauseEntry
		for i, c := range all {
			name := c.Name()
			entries[i] = CaseEntry{Scenario: c.Header.Scenario, Verdict: verdict.Pass}
			if run[name] = m.Failed[name]; run[name] != "" {
				entries[i].Verdict = verdict.Fail
				causes = append(causes, CauseEntry{Cause: run[name], Case: name, Reason: c.Header.Reason, Count: 1})
			}
		}
		if len(causes) != len(m.Failed) {
			t.Fatalf("fixtures/symptoms.jsonl: %s lists a case that does not exist", m.Name)
		}
		want, _ := contract.ScenarioByID(m.Scenario)
		known := dictionary.Matches(run)
		others := slices.DeleteFunc(slices.Clone(known), func(o diagnose.Match) bool { return o.Name == m.Name })
		for kind, matches := range map[string][]diagnose.Match{"known": known, "unknown": others, "no dictionary": nil} {
			if suspect(entries, matches).Rank(causes)[0].Reason == want.Reason {
				right[kind]++
			}
		}
	}
	for kind, percent := range map[string]int{"known": 95, "unknown": 80, "no dictionary": 65} {
		t.Logf("%s: %d of %d", kind, right[kind], len(dictionary))
		if 100*right[kind] <= percent*len(dictionary) {
			t.Errorf("%s: want more than %d %%", kind, percent)
		}
	}
}
