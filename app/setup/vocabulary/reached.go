package vocabulary

import (
	"iter"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Unreached returns the commands and directives that are new in the target, and that the target has not accepted in any step. A name that was sent, but
// always got an error, counts as not reached.
func Unreached(found *evidence.Untested, results []*verdict.Result) (names []string) {
	commands, directives := set{}, set{}
	for st, lines := range answered(results) {
		if matrix.IsRow(st) && matrix.Accepted(lines) || !matrix.IsRow(st) && !strings.HasPrefix(lines[0], "-") {
			noteStep(st, commands, directives)
		}
	}
	return slices.Concat(
		slices.DeleteFunc(slices.Clone(found.Commands.New), func(name string) bool { return commands[name] }),
		slices.DeleteFunc(slices.Clone(found.Directives.New), func(name string) bool { return directives[name] }))
}

// answered yields each step that the target has answered, with the lines of the answer.
func answered(results []*verdict.Result) iter.Seq2[*scenario.Step, []string] {
	return func(yield func(*scenario.Step, []string) bool) {
		for _, r := range results {
			for _, step := range r.Steps {
				if step.Target != nil && len(step.Target.Lines) > 0 && !yield(stepOf(step.Text), step.Target.Lines) {
					return
				}
			}
		}
	}
}

// stepOf parses the text of a step, as a result has it. It drops leading conditions, such as "[debug]".
func stepOf(text string) *scenario.Step {
	lines := strings.Split(text, "\n")
	first := lines[0]
	for strings.HasPrefix(first, "[") {
		_, first, _ = strings.Cut(first, " ")
	}
	actor, rest, _ := strings.Cut(first, " ")
	words, _, _ := scenario.ParseWords(rest) // a check by the harness has no words
	return &scenario.Step{Actor: actor, Words: words, Input: lines[1:]}
}
