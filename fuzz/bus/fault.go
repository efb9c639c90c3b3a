package bus

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// explainFault does nothing unless the model (the bundled node's core, which predicts what packets do) has panicked or looped in the episode. It then
// attaches to that bug a case that leads the bundled node to the same bug.
func (e *Engine) explainFault(ep *busgen.Episode) {
	if ep.Fault == nil {
		return
	}
	ep.Fault.AttachCase(func() []byte {
		out := &outcome{met: ep.Met, steps: ep.Script().Steps}
		return scenario.Format(soloCase(out, ep.Seed, &e.gaps))
	})
}

// followFault runs an episode on which the model (the bundled node's core) has panicked or looped, and which therefore cannot be compared. The
// episode goes to the target alone. If the target is the bundled node, it fails too, and that failure is reduced and avoided like any other.
func (e *Engine) followFault(ctx context.Context, ep *busgen.Episode) result {
	e.explainFault(ep)
	if _, limited := e.env.Target.(oracle.Limited); limited || len(e.solos) == 0 {
		return result{Held: map[string]uint64{busgen.FailedBefore: ep.Packets()}}
	}
	ln, err := newSolo(e.env.Target, &e.gaps, &e.underway)
	if err != nil {
		return result{err: err}
	}
	defer ln.close()
	return ln.episode(ctx, ep, nil)
}
