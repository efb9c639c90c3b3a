package verb

import "time"

// Exits is a parsed "exits" step, which waits for a node to exit by itself.
type Exits struct{ Within time.Duration }

func (*Exits) isOp() {}

var verbExits = &Verb{
	Name: "exits", Where: OnNode, Usage: "NODE exits within=D", fixed: 1,
	Doc: "Waits for a node to end by itself, which it may do from the step before this one on. The answer is `exited`, or `running` " +
		"on timeout. At any other time an exit counts as a crash; a failed assertion, a fatal signal or a reported leak always does. " +
		"`restart` starts the node again.",
	read: func(r *reader) Op {
		r.options("within")
		r.end()
		return &Exits{r.duration("within")}
	},
}
