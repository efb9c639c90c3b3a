package evidence

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// This is a leave-one-out test: it replays the failures of each known fault with that fault removed from the dictionary, as a new bug
// would be. The constants of weight were chosen on these faults, so the rates guard against regressions and are not unbiased estimates.
//
// The dictionary has only digests of causes, which all have one severity, so this measures the order within a severity. slotdiff calibrate
// --all measures the first cause of whole runs.
func TestFirstCauseOfASeverityNamesTheRow(t *testing.T) {
	all := casetest.Load(t, cases.FS)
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
		others := slices.DeleteFunc(dictionary.Matches(run), func(o diagnose.Match) bool { return o.Name == m.Name })
		for kind, matches := range map[string][]diagnose.Match{"other faults": others, "no dictionary": nil} {
			if suspect(entries, matches).Rank(causes)[0].Reason == want.Reason {
				right[kind]++
			}
		}
	}
	for kind, percent := range map[string]int{"other faults": 80, "no dictionary": 65} {
		t.Logf("%s: %d of %d", kind, right[kind], len(dictionary))
		if 100*right[kind] <= percent*len(dictionary) {
			t.Errorf("%s: want more than %d %%", kind, percent)
		}
	}
	if gain := 100 * (right["other faults"] - right["no dictionary"]) / len(dictionary); gain < 10 {
		t.Errorf("the dictionary adds only %d points, which does not justify its size", gain)
	}
}

// A suspected row goes before a frequent cause of the same severity, but never before a more severe one.
func TestFirstCauseIsTheMostSevere(t *testing.T) {
	const suspected, other = "suspected", "other"
	want := []CauseEntry{
		{Cause: "divergence any redirect: port", Reason: other, Count: 1},
		{Cause: "divergence LPOP: nil, not bulk", Reason: suspected, Count: 1},
		{Cause: "divergence GET: nil, not bulk", Reason: other, Count: 9},
		{Cause: "divergence any error: wording of -CROSSSLOT", Reason: suspected, Count: 20},
	}
	got := Suspicion{suspected: 1}.Rank(want)
	if !slices.EqualFunc(got, want, func(a, b CauseEntry) bool { return a.Cause == b.Cause }) {
		t.Errorf("got %v, want the order %v", got, want)
	}
}
