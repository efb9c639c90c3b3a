package evidence

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// A cause is one entry however many cases show it, and the most severe come first.
func TestCauses(t *testing.T) {
	r := must(Create(options(t)))
	differs := verdict.Cause{Key: "divergence GET: nil, not bulk", Kind: "divergence", Title: "GET: $-1, not \"v\"", Line: 7}
	seldom := verdict.Cause{Key: "divergence A: nil, not bulk", Kind: "divergence", Title: "A", Line: 9}
	crash := verdict.Cause{Key: "target-crash signal N", Kind: "target-crash", Title: "target: crash", Line: 8}
	oracle := verdict.Cause{Key: "oracle-hang hang", Kind: "oracle-hang", Title: "oracle: hang", Line: 8}
	known := verdict.Cause{Key: "divergence SET: nil, not +OK", Kind: "divergence", Title: "SET", Line: 3, Known: "decided"}
	for name, causes := range map[string][]verdict.Cause{
		"x/c": {known, differs, differs}, "x/b": {differs, crash}, "x/a": {known, seldom}, "x/d": {known}, "x/e": {oracle}, "x/pass": nil,
	} {
		res := result(verdict.Fail, name)
		res.Causes = causes
		if entry, err := r.Add(res); err != nil || name == "x/c" && !cmp.Equal(entry.Causes, []string{known.Key, differs.Key}) {
			t.Errorf("%s: %v, %v", name, entry.Causes, err)
		}
	}
	_, s := finish(t, r, nil)
	entry := func(c verdict.Cause, n int, first string) CauseEntry {
		return CauseEntry{
			Cause: c.Key, Kind: c.Kind, Title: c.Title, Count: n, Case: first, Line: c.Line, Known: string(c.Known),
			Severity: causekey.SeverityOf(c.Key).String(),
			Reason:   "cluster.redirect_reply_contract_violation", ReplayCmd: r.Replay(first, "strict", result(verdict.Fail, first).Seed),
		}
	}
	want := []CauseEntry{entry(crash, 1, "x/b"), entry(differs, 2, "x/b"), entry(seldom, 1, "x/a"), entry(oracle, 1, "x/e"), entry(known, 3, "x/a")}
	if d := cmp.Diff(want, s.Causes); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}

	// When two runs are merged, counts add up, and a cause that is new in either is new.
	news := entry(known, 1, "z/z")
	news.Known = ""
	merged := MergeCauses(s.Causes, []CauseEntry{news, entry(seldom, 5, "w/w")})
	want = []CauseEntry{entry(crash, 1, "x/b"), entry(seldom, 6, "w/w"), news, entry(differs, 2, "x/b"), entry(oracle, 1, "x/e")}
	want[2].Count = 4
	if d := cmp.Diff(want, merged); d != "" {
		t.Errorf("merged: -want +got:\n%s", d)
	}
}

// The row that fails more than its share is suspected. Its causes come first, and its cases represent shared causes.
func TestSuspicion(t *testing.T) {
	const moved, slots = "cluster.redirect_reply_contract_violation", "cluster.slot_map_reply_contract_violation"
	var cases []CaseEntry
	add := func(scenario string, passed, failed int) {
		for range passed {
			cases = append(cases, CaseEntry{Scenario: scenario, Verdict: verdict.Pass})
		}
		for range failed {
			cases = append(cases, CaseEntry{Scenario: scenario, Verdict: verdict.Fail})
		}
	}
	add("FR-P2C-007-E003", 46, 2)
	add("FR-P2C-007-E013", 2, 1)
	list := Suspect(cases).Rank([]CauseEntry{
		{Cause: "divergence GET", Case: "a", Reason: moved, Count: 1},
		{Cause: "divergence GET", Case: "b", Reason: moved, Count: 1},
		{Cause: "divergence SLOTS", Case: "c", Reason: moved, Count: 1},
		{Cause: "divergence SLOTS", Case: "z", Reason: slots, Count: 1},
	})
	want := []CauseEntry{{Cause: "divergence SLOTS", Case: "z", Reason: slots, Count: 2}, {Cause: "divergence GET", Case: "a", Reason: moved, Count: 2}}
	want[0].Severity, want[1].Severity = "data", "data"
	if d := cmp.Diff(want, list); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// The order of causes, of JUnit's cases and what to implement next all follow the severity, whatever the counts and names.
func TestSeverityComesFirst(t *testing.T) {
	want := []string{
		"divergence SORT: integer, not -CROSSSLOT", "divergence any redirect: port", "divergence GET: nil, not bulk",
		"divergence INCR: bulk, not integer", "divergence LCS: -ERR unknown command", "divergence any error: wording of -CROSSSLOT",
	}
	s := new(Summary)
	for i, key := range slices.Backward(want) {
		for range i + 1 {
			s.Cases = append(s.Cases, CaseEntry{Profile: "routing", Verdict: verdict.Fail, Causes: []string{key}})
			s.Causes = append(s.Causes, CauseEntry{Cause: key, Count: 1})
		}
	}
	s.Causes = MergeCauses(s.Causes)
	var causes, junit []string
	for _, c := range s.Causes {
		causes = append(causes, c.Cause)
	}
	for _, c := range bySeverity(s) {
		junit = append(junit, c.Causes[0])
	}
	if next := scores(s.Cases)[0].Next; !slices.Equal(causes, want) || !slices.Equal(slices.Compact(junit), want) || next != want[0] {
		t.Errorf("causes %q\nJUnit %q\nnext %q", causes, junit, next)
	}
}

func TestNextIsNotWhatTheHookReplaces(t *testing.T) {
	const admin, wording = "lacks CLUSTER administration", "divergence any error: wording of -CROSSSLOT"
	cases := []CaseEntry{
		{Profile: "routing", NotRun: true, Causes: []string{admin}, Differences: []verdict.Cause{{Key: admin, Replaced: true}}},
		{Profile: "routing", Verdict: verdict.Fail, Causes: []string{wording}},
	}
	if next := scores(cases)[0].Next; next != wording {
		t.Errorf("next: %s", next)
	}
}
