package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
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
