package evidence

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestAbout(t *testing.T) {
	for text, want := range map[string]string{
		"# A node redirects by the slot\n# table.\n#\n# More.\n\nscenario: x\n": "A node redirects by the slot table.",
		"# One line.\nscenario: x\n": "One line.",
		"scenario: x\n\n# a phase\n": "",
		"":                           "",
	} {
		if got := about([]byte(text)); got != want {
			t.Errorf("%q is about %q, want %q", text, got, want)
		}
	}
}

// The steps before a difference are kept in brief, and those after it are not.
func TestPassedSteps(t *testing.T) {
	pass := func(line int, phase, text string, answer ...string) verdict.Step {
		return verdict.Step{Line: line, Phase: phase, Text: text, Verdict: verdict.Pass, Oracle: &verdict.Answer{Lines: answer}}
	}
	bad := pass(12, "two", "a GET z", "-ERR")
	bad.Verdict = verdict.Fail
	long := strings.Repeat("é", 300)
	steps := []verdict.Step{
		pass(1, "one", "node a\nfile x\nmore", "ok"),
		pass(5, "one", "wait a within=1s\nGET "+long+"\nmore", "+OK", "second line"),
		pass(9, "two", "a send GET y"),
		bad,
		pass(15, "two", "a GET later", "+OK"),
	}
	got := phases(steps)
	want := [][]Brief{
		{{1, "node a", "ok", "file x\nmore"}, {5, "wait a within=1s\nGET " + long[:2*195] + "…", "+OK", ""}},
		{{9, "a send GET y", "", ""}},
	}
	for i := range want {
		if d := cmp.Diff(want[i], got[i].Passed); d != "" {
			t.Errorf("phase %d: %s", i, d)
		}
	}
	for _, p := range phases(steps[:3]) {
		if p.Passed != nil {
			t.Errorf("a case that passed keeps its steps: %+v", p.Passed)
		}
	}
}
