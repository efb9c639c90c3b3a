package runner

import (
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
)

// exit is the op of exits.
type exit struct{ within time.Duration }

var verbExits = &Verb{
	Name: "exits", Where: OnNode, Usage: "NODE exits within=D", fixed: 1,
	Doc: "Waits for a node to end by itself, which it may do from the step before this one on. The answer is `exited`, or `running` " +
		"on timeout. At any other time an exit counts as a crash; a failed assertion or a fatal signal always does. " +
		"`restart` starts the node again.",
	read: func(r *reader) Op {
		r.options("within")
		r.end()
		return &exit{r.duration("within")}
	},
}

func (*exit) needs() oracle.Capabilities { return oracle.CapKill }

func (op *exit) run(ctx context.Context, c *call) (output, error) {
	n := c.node
	select {
	case <-ctx.Done():
		return output{}, ctx.Err()
	case <-time.After(op.within):
		n.down = false
		return status("running"), nil
	case <-n.live.Done():
	}
	if end, is := errors.AsType[*oracle.ExitError](n.live.Err()); is && end.Crashed {
		return output{}, n.crash()
	}
	n.down = true
	n.closeConns()
	return status("exited"), nil
}

// exitsAfter maps each step that is followed by exits to the node that may end in it.
func exitsAfter(steps []*Reading) map[*Reading]string {
	nodes := map[*Reading]string{}
	for i := 1; i < len(steps); i++ {
		if _, is := steps[i].Op.(*exit); is {
			nodes[steps[i-1]] = steps[i].Actor
		}
	}
	return nodes
}
