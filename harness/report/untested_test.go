package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
)

func TestUntested(t *testing.T) {
	s := &evidence.Summary{Untested: &evidence.Untested{
		Coverage: &evidence.Coverage{Servers: 2, Changes: &evidence.Changes{Since: "abc", Unmeasured: []string{"a.c"}, Stale: []string{"b.c"}}},
		Commands: &evidence.Names{Compared: true, New: []string{"SENT", "X\x1b[2J`"}, Unused: []string{"TIME", "X\x1b[2J`"}},
	}}
	want := []string{
		"lcov.info has the coverage of all 2 servers.",
		"No line that has a counter changed since abc.",
		"Newer than the server, so the lines may be wrong: b.c",
		"Changed, but without counters in the server: a.c",
		"1 command that the reference lacks and no case sends: X\\x1b[2J`",
	}
	if diff := cmp.Diff(want, Untested(s)); diff != "" {
		t.Error(diff)
	}
	page := untestedMarkdown(s)
	for _, want := range []string{
		"no case sends: `` X\\x1b[2J` ``\n", "lacks and a case sends</summary>\n\n`SENT`\n", "have and no case sends</summary>\n\n`TIME`\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("want %q in\n%s", want, page)
		}
	}
}

func TestCrashesAreNoLossOfCounters(t *testing.T) {
	changes := &evidence.Changes{Lines: 2, Gaps: []evidence.Gap{{File: "a.c", Lines: []int{3}}}}
	c := &evidence.Coverage{Servers: 5, Lost: 2, Crashed: 2, Changes: changes}
	parts := coverageParts(&evidence.Summary{Untested: &evidence.Untested{Coverage: c}})
	if len(parts) != 3 || parts[0].Urgent || !strings.HasSuffix(parts[0].Text, "of 3 servers, and not of 2 that crashed.") ||
		!strings.HasSuffix(parts[1].Text, "1 never ran, crashes aside:") {
		t.Errorf("%+v", parts)
	}
}

func TestIncompleteCoverageSaysSo(t *testing.T) {
	for want, spoil := range map[string]func(*evidence.Summary, *evidence.Coverage){
		"lacks the coverage of 1 of 2 servers":      func(_ *evidence.Summary, c *evidence.Coverage) { c.Lost, c.Crashed = 2, 1 },
		"Measuring the coverage failed: `gcov: no`": func(_ *evidence.Summary, c *evidence.Coverage) { c.Error = "gcov: no" },
		"coverage of 1 shard is missing: `2/4`":     func(_ *evidence.Summary, c *evidence.Coverage) { c.Missing = "2/4" },
		"lacks the cases that did not run":          func(s *evidence.Summary, _ *evidence.Coverage) { s.Interrupted = true },
		"only that of shard 1/4":                    func(s *evidence.Summary, _ *evidence.Coverage) { s.Shard = "1/4" },
	} {
		gaps := []evidence.Gap{{File: "a.c", Lines: []int{3}}}
		c := &evidence.Coverage{Servers: 2, Changes: &evidence.Changes{Lines: 2, Gaps: gaps, Uncounted: gaps, Uncompared: []string{"lib"}}}
		s := &evidence.Summary{Untested: &evidence.Untested{Coverage: c}}
		spoil(s, c)
		page := untestedMarkdown(s)
		for _, want := range []string{want, "1 may not have run:", "without a counter: `a.c:3`", "not fetched: `lib`"} {
			if !strings.Contains(page, want) || strings.Contains(page, "coverage of all") {
				t.Errorf("want %q in\n%s", want, page)
			}
		}
	}
}

func TestDeletedLinesAreListedApart(t *testing.T) {
	changes := &evidence.Changes{Since: "abc", Lines: 1, Uncounted: []evidence.Gap{
		{File: "a.c", Lines: []int{2}}, {File: "a.c", Function: overview.Deleted, Lines: []int{7, 30}},
	}}
	want := []string{
		"1 of 1 changed line ran (base abc).",
		"A line that ran may still be wrong, because it ran with only some of the possible values.",
		"Code was deleted at these lines, and no run can say whether an input needed it: a.c:7,30",
		"1 change without code, such as a table or a macro: a.c:2",
	}
	s := &evidence.Summary{Untested: &evidence.Untested{Coverage: &evidence.Coverage{Probes: true, Changes: changes}}}
	if diff := cmp.Diff(want, Untested(s)); diff != "" {
		t.Error(diff)
	}
}
