package verb

import (
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Fence is a parsed "fence" step, which waits until a node has processed all that a puppet has sent on a link.
type Fence struct {
	Node   string
	Link   scenario.Word
	Within time.Duration
}

func (*Fence) isOp() {}

var verbFence = &Verb{
	Name: "fence", Where: OnPuppet,
	Usage: "PUPPET fence NODE [link=NAME] within=D",
	Doc: "Waits until the node has processed everything that the puppet sent on a link, without changing the node's state: it sends " +
		"a packet of a nonexistent version, which a node counts and drops, and asks CLUSTER INFO until it is counted. Packets sent on " +
		"other links afterwards are sure to arrive later. The answer is `closed` if the link is gone and `nothing` if the packet is " +
		"not counted in time, for example because half a packet precedes it.",
	read: func(r *reader) Op {
		r.options("link", "within")
		return &Fence{r.node(), r.opts["link"], r.duration("within")}
	},
	fixed: 2,
}

func (op *Fence) names() []string { return []string{op.Node} }

func (op *Fence) describe() string { return verbFence.Name + " " + op.Node }
