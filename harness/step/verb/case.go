package verb

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Case is a parsed case. A run parses its case once, and planning, building, executing and comparing all read this value.
type Case struct {
	*scenario.Case
	// Steps are the steps of all sections. In their expected blocks, whatever is specific to the build that they were recorded from is masked.
	Steps []*Reading
	// Declared is what the case's header lists under "needs".
	Declared Declared
}

// Parse reads the steps and the needs of a case. It does not change c, because answer sets refer to its text. An invalid step has its
// error in [Reading].Err.
func Parse(c *scenario.Case) *Case {
	steps := Read(c)
	for _, st := range steps {
		if want := mask.Expected(mask.Context{Kind: answerKind(st.Op)}, st.Step.Expect); !slices.Equal(want, st.Step.Expect) {
			masked := *st.Step
			masked.Expect = want
			st.Step = &masked
		}
	}
	return &Case{Case: c, Steps: steps, Declared: declared(c.Header.Needs)}
}

// answerKind returns what a step's answer is, such as "start" or a command's name. [mask.Expected] chooses its masks by that kind.
func answerKind(op Op) string {
	if _, starts := op.(*StartNode); starts {
		return "start"
	}
	if q := QuestionOf(op); q != nil {
		return CommandName(q.Words)
	}
	return ""
}

// These are the answers of one word that verbs give in place of a server's reply. Cases have them in their expected blocks.
const (
	OK      = "ok"      // the step succeeded and has no output
	Nothing = "nothing" // nothing arrived in time
	Closed  = "closed"  // the connection or link has closed
)

// Is reports whether an answer is this one line.
func Is(answer []string, line string) bool { return len(answer) == 1 && answer[0] == line }

// Has reports whether a step is of the kind T, as in Has[*Kill](st).
func Has[T Op](st *Reading) bool {
	_, is := st.Op.(T)
	return is
}

// Commands returns the client commands that a parsed step sends to a node.
func Commands(op Op) [][]scenario.Word {
	switch op := op.(type) {
	case *Command:
		return [][]scenario.Word{op.Words}
	case *Send:
		return op.Commands
	}
	if q := QuestionOf(op); q != nil && q.View == "" {
		return [][]scenario.Word{q.Words}
	}
	return nil
}

// QuestionOf returns the query that a parsed step sends to a node and reads the answer to: a command with the fields to keep, or a view of the
// node's state. It is nil for other steps.
func QuestionOf(op Op) *Question {
	switch op := op.(type) {
	case *Command:
		return &Question{Words: op.Words, Fields: op.Fields}
	case *Snapshot:
		return &Question{View: op.View}
	case *Wait:
		return &op.Question
	case *Agree:
		return &op.Question
	}
	return nil
}
