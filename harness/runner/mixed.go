package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// In a mixed cluster, some nodes of the target side run the oracle's server. The oracle side of the same case is all Redis, so any effect
// of the mix shows up as a difference.

// MixedDoc is the section on mixed clusters in docs/verbs.md.
const MixedDoc = "With `node NAME make=oracle`, that node runs the oracle's server on the target side too, so both implementations are " +
	"members of one cluster. On the oracle side, and in a recording, all nodes are Redis. Both sides must give the same answers.\n\n" +
	"Most cases omit `make=` and list mixes in the header instead:\n\n" +
	"```\n" +
	"mixes:    a a,d b,c\n" +
	"```\n\n" +
	"Each mix lists the nodes that run the oracle's server, in start order. The case runs once per mix: as `mixed/meet@oracle=a`, " +
	"`mixed/meet@oracle=a,d` and `mixed/meet@oracle=b,c`. These names work wherever a case name does. A name without a mix selects" +
	" all listed mixes, and `slotdiff run --mixes all` runs every possible assignment.\n\n" +
	"A mixed case is skipped without a live oracle. `control` and `record` run it once, because all mixes are the same when every " +
	"node is Redis. In the run directory, the log and nodes.conf of a node that does not run the target are named after its server" +
	" (`target-a.redis-8.6.3.log`). `makes` in summary.json gives the server of each node."

// mixed reports whether a node of the target side ever runs the oracle's server.
func mixed(steps []*Reading) bool {
	return slices.ContainsFunc(steps, func(st *Reading) bool {
		node, isNode := st.Op.(*StartNode)
		restart, isRestart := st.Op.(*Restart)
		return isNode && node.FromOracle || isRestart && restart.Other
	})
}

// replaced returns the nodes that another server will replace.
func replaced(steps []*Reading) map[string]bool {
	out := map[string]bool{}
	for _, st := range steps {
		if op, ok := st.Op.(*Restart); ok && op.Other {
			out[op.Node] = true
		}
	}
	return out
}

// replace kills a node and starts the side's other server in its place. Each server must be able to read the other's nodes.conf.
func (s *side) replace(ctx context.Context, n *node) error {
	next := s.driver
	if n.driver == s.driver {
		next = s.oracle
	}
	if next == n.driver {
		return n.live.Restart(ctx)
	}
	if err := n.live.Kill(); err != nil {
		return err
	}
	conf, err := n.live.ReadFile("nodes.conf")
	if err != nil {
		return fmt.Errorf("read nodes.conf: %w", err)
	}
	s.retired[s.fileName(n)] += n.live.Log()
	n.down = true
	if err := n.live.Stop(); err != nil {
		return err
	}
	n.spec.Directives = s.inMode(n.spec.Directives, next)
	spec := n.spec
	spec.Files = map[string][]byte{"nodes.conf": conf}
	live, err := next.Start(ctx, spec)
	if err != nil {
		if ctx.Err() != nil {
			return err
		}
		return n.broken("%s does not start from the nodes.conf that %s wrote: %v\n%s", next.Identity().Short(),
			n.driver.Identity().Short(), err, conf)
	}
	n.live, n.driver = live, next
	s.trace.note("node " + n.name + " is " + next.Identity().String() + " from now on")
	return nil
}

// fileName is a node's name in the run directory. It includes the server's name if that is not the side's own server.
func (s *side) fileName(n *node) string {
	if n.driver == s.driver {
		return n.name
	}
	return n.name + "." + strings.ReplaceAll(n.driver.Identity().Short(), " ", "-")
}

// servers returns the server that each node runs, or nil if all run the side's own.
func (s *side) servers() map[string]string {
	out := map[string]string{}
	foreign := false
	for _, name := range s.order {
		n := s.nodes[name]
		out[name] = n.driver.Identity().Short()
		foreign = foreign || n.driver != s.driver
	}
	if !foreign && len(s.retired) == 0 {
		return nil
	}
	return out
}
