package runner

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// readMasked parses the steps of a case and masks what their expected blocks say about the build they were recorded from. The case itself
// is not changed, because answer sets refer to its text.
func readMasked(c *scenario.Case) []*Reading {
	steps := Read(c)
	for _, st := range steps {
		if want := mask.Expected(mask.Context{Kind: answerKind(st.Op)}, st.Step.Expect); !slices.Equal(want, st.Step.Expect) {
			masked := *st.Step
			masked.Expect = want
			st.Step = &masked
		}
	}
	return steps
}

// answerKind returns the kind of an op's answer, as far as [mask.Expected] needs it.
func answerKind(op Op) string {
	var words []word
	switch op := op.(type) {
	case *StartNode:
		return "start"
	case *Command:
		words = op.Words
	case *Wait:
		words = op.Words
	case *Agree:
		words = op.Words
	default:
		return ""
	}
	return commandName(words)
}
