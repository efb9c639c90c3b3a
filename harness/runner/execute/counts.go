package execute

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/observe/counts"
)

// readCounts returns the counters of each node. A node that cannot be asked gets nil; if it has crashed or hangs, the checks that follow find that.
func (s *side) readCounts(ctx context.Context) map[string]counts.Reading {
	out := map[string]counts.Reading{}
	for name, n := range s.nodes {
		out[name] = nil
		if !n.reachable() {
			continue
		}
		c, err := n.checkConn(ctx)
		if err != nil {
			continue
		}
		if r, err := counts.Read(c); err == nil {
			out[name] = r
		} else {
			c.Close()
			s.trace.note("counters of node " + name + ": " + err.Error())
		}
	}
	return out
}
