package evidence

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Wherever two long answers differ, the excerpts are short and show the difference.
func TestExcerptsKeepTheDifference(t *testing.T) {
	long := strings.Repeat("é", 50_000)
	for name, answer := range map[string]func(word string) []string{
		"one long line":   func(word string) []string { return []string{long + word + long} },
		"many lines":      func(word string) []string { return slices.Insert(slices.Repeat([]string{":1"}, 9000), 5000, word) },
		"many long lines": func(word string) []string { return slices.Insert(slices.Repeat([]string{long}, 200), 100, word) },
	} {
		step := verdict.Step{Line: 1, Verdict: verdict.Fail, Want: answer("right"), Target: &verdict.Answer{Lines: answer("wrong")}}
		entry := Entry(&verdict.Result{Verdict: verdict.Fail, Steps: []verdict.Step{step}}, "", nil)
		diff := DiffText(&entry)
		if !strings.Contains(diff, "right") || !strings.Contains(diff, "wrong") || !strings.Contains(diff, "in target.txt") || len(marshal(entry, "")) > 100<<10 {
			t.Errorf("%s: an entry of %d bytes, and the diff\n%.3000s", name, len(marshal(entry, "")), diff)
		}
	}
}
