package trace

import (
	"cmp"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
)

// StaysLocal returns an error if the trace's directives have an address or a path that the guard forbids, or if a step has such a path or port. A step's
// addresses are checked when it runs, and so are the values of its placeholders; a step that fails that check is not sent, and counts as held.
func (t *Trace) StaysLocal(g loopback.Guard) error {
	g = g.Literal()
	if err := g.Start(t.Start, nil); err != nil {
		return err
	}
	for i := range t.Steps {
		s := &t.Steps[i]
		args := s.Args
		if s.Verb == Eval {
			args = Script(s, nil)
		} else if !s.IsCommand() {
			continue
		}
		if err := cmp.Or(loopback.OnlyPaths().Command(args...), g.Ports(args...)); err != nil {
			return fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return nil
}
