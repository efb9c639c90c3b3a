package verb

import (
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// FirstForbidden finds the first step that would give a server an address, a port or a path that the loopback guard forbids.
// It skips invalid steps, which never reach a server; [Check] reports those.
func FirstForbidden(c *Case, g loopback.Guard) (*scenario.Step, error) {
	r := newDryRun(c.Steps)
	g = g.Literal(r.ports...)
	for _, st := range c.Steps {
		if op, ok := st.Op.(guarded); ok {
			if err := op.allowed(r, st.Actor, g); err != nil {
				return st.Step, err
			}
		}
	}
	return nil, nil
}
