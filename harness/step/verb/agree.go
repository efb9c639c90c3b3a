package verb

import "time"

// Agree is a parsed "agree" step, which polls several nodes until all give the expected answer.
type Agree struct {
	Nodes  []string // empty means all running nodes
	Within time.Duration
	Question
}

func (*Agree) isOp() {}

// AgreeName is the keyword of an [Agree] step.
const AgreeName = "agree"

var verbAgree = &Verb{
	Name: AgreeName, Where: OnLine,
	Usage: "agree [NODE ...] within=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Polls the named nodes, or all running ones, with the query on its input line until all return the expected block, for at " +
		"most D. A failure shows each node's last answer. When recording a step without an expected block, it takes the common answer " +
		"once that has been stable for a second.",
	read: func(r *reader) Op {
		r.options("within")
		return &Agree{Nodes: Spell(r.words), Question: r.question(), Within: r.duration("within")}
	},
	lines: true, fixed: -1,
}

func (op *Agree) names() []string { return op.Nodes }

func (*Agree) describe() string { return verbAgree.Name }
