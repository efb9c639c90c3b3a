package verb

import "github.com/slotdiff/slotdiff/slot"

// Handover is a parsed "handover" step, which migrates a slot with its keys to another node.
type Handover struct {
	To   string
	Slot uint16
}

func (*Handover) isOp() {}

var verbHandover = &Verb{
	Name: "handover", Where: OnNode, Usage: "NODE handover NODE slot=N", fixed: -1,
	Doc: "Migrates a slot with its keys to another node, with SETSLOT and MIGRATE as redis-cli does. A server that gets its topology from " +
		"a [hook](../reference/porting.md#the-topology-hook) uses its own migration instead.",
	read: func(r *reader) Op {
		r.options("slot")
		text, _ := r.text("slot")
		first, last, err := slot.ParseRange(text)
		if err != nil || first != last {
			r.fail("slot=%s: want one slot", text)
		}
		return &Handover{r.node(), first}
	},
}

func (op *Handover) names() []string { return []string{op.To} }
