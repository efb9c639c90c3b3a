package verb

import (
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Question is the query that a wait, hold or agree step repeats: a command with the fields to keep, or a view of a
// node's state.
type Question struct {
	Words  []scenario.Word
	Fields []string // nil keeps the entire reply
	View   View     // empty for a command
}

// question parses the query on the one input line of a wait, hold or agree step.
func (r *reader) question() (q Question) {
	if len(r.step.Input) != 1 {
		r.fail("want one input line with the query, got %d", len(r.step.Input))
		return q
	}
	words, _, err := scenario.ParseWords(r.step.Input[0])
	if err != nil {
		r.fail("%w", err)
		return q
	}
	q.Words, q.Fields = r.pipe(words)
	if len(q.Words) == 0 || q.Words[0].String() != verbSnapshot.Name {
		return q
	}
	if len(words) != 2 {
		r.fail("snapshot: want one view of %s", viewNames())
		return q
	}
	q.View = r.view(words[1])
	return q
}

func (q *Question) describe() string {
	if q.View != "" {
		return "snapshot " + string(q.View)
	}
	return CommandName(q.Words)
}

func (q *Question) check(r *dryRun, _ string) error {
	_, err := r.names.ExpandAll(q.Words)
	return err
}

func (q *Question) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, q.Words)
}

// Wait is a parsed "wait" step, which polls a node until it gives the expected answer, or a "hold" step, in which every
// poll must give that answer.
type Wait struct {
	Node, Conn string
	For        time.Duration // the timeout of wait, or the duration of hold
	Question
	Always bool // the verb is hold
}

func (*Wait) isOp() {}

// waitArgs parses the arguments of wait and hold: the node and the duration.
func (r *reader) waitArgs(option string) *Wait {
	r.options(option)
	if len(r.words) > 1 {
		r.fail("unexpected word %q, want one node and %s=", r.words[1].String(), option)
	}
	op := &Wait{Question: r.question(), For: r.duration(option)}
	if len(r.words) > 0 {
		op.Node, op.Conn, _ = strings.Cut(r.words[0].String(), "/")
	}
	return op
}

func (op *Wait) names() []string { return []string{op.Node} }

func (op *Wait) describe() string {
	if op.Always {
		return verbHold.Name + " " + op.Question.describe()
	}
	return verbWait.Name + " " + op.Question.describe()
}

var verbWait = &Verb{
	Name: "wait", Where: OnLine,
	Usage: "wait NODE[/CONN] within=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Polls with the query on its input line until the answer matches the expected block, for at most D on an idle machine " +
		"([how long a step waits](../reference/runs.md#how-long-a-step-waits)). A failure shows the last answer. " +
		"When recording a step without an expected block, it takes the answer once that has been stable for a second.",
	read:  func(r *reader) Op { return r.waitArgs("within") },
	lines: true, fixed: -1,
}

var verbHold = &Verb{
	Name: "hold", Where: OnLine,
	Usage: "hold NODE[/CONN] for=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Repeats the query on its input line for D. Every answer must match the expected block; the first mismatch becomes the " +
		"step's answer. When recording a step without an expected block, every answer must equal the first.",
	read: func(r *reader) Op {
		op := r.waitArgs("for")
		op.Always = true
		return op
	},
	lines: true, fixed: -1,
}

// Awaits reports whether a step waits for a node to show or to send something to a client.
func Awaits(st *Reading) bool {
	switch op := st.Op.(type) {
	case *Wait:
		return !op.Always
	case *Recv:
		return !slices.Contains(st.Step.Expect, Nothing)
	}
	return Has[*Agree](st)
}

// HasCondition reports whether a step polls until it gets its expected block, as wait does. That block is the step's condition, so recording does not
// replace it.
func HasCondition(s *scenario.Step) bool {
	return (s.Conditional() || s.Actor == AgreeName) && s.Expect != nil
}
