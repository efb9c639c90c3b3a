package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// A mixed cluster is a target side on which the oracle's server plays some of the
// nodes. The oracle side of the same case is real Redis alone, so that whatever the
// mix makes different shows as a divergence.

// MixedDoc is what the documentation of the verbs says of mixed clusters.
const MixedDoc = "With `node NAME make=oracle`, that node runs the oracle's server on the target side too, so both implementations are members " +
	"of one cluster. On the oracle side, and in a recording, all nodes are Redis. Both sides must give the same answers.\n\n" +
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

// mixed reports whether some node of the target side is the oracle's server, now or later.
func mixed(steps []*Reading) bool {
	return slices.ContainsFunc(steps, func(st *Reading) bool {
		node, isNode := st.Op.(*StartNode)
		restart, isRestart := st.Op.(*Restart)
		return isNode && node.FromOracle || isRestart && restart.Other
	})
}

// successors holds the ports of those nodes whose place another server takes: a
// driver's own would be gone with its server.
type successors struct {
	wanted map[string]bool
	ports  []*oracle.Port
}

func newSuccessors(steps []*Reading) successors {
	s := successors{wanted: map[string]bool{}}
	for _, st := range steps {
		if op, ok := st.Op.(*Restart); ok && op.Other {
			s.wanted[op.Node] = true
		}
	}
	return s
}

// port returns what the node is to use, nil where that is its driver's business.
func (s *successors) port(name string) (*oracle.Port, error) {
	if !s.wanted[name] {
		return nil, nil
	}
	p, err := oracle.AcquirePort()
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", name, err)
	}
	s.ports = append(s.ports, p)
	return p, nil
}

func (s *successors) release() {
	for _, p := range s.ports {
		p.Release()
	}
}

// replace kills a node and starts the other of the side's two servers in its place.
// What the one wrote to nodes.conf the other must be able to read.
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
		return n.broken("%s does not start from the nodes.conf that %s wrote: %v\n%s", next.Identity().Short(), n.driver.Identity().Short(), err, conf)
	}
	n.live, n.driver = live, next
	s.trace.note("node " + n.name + " is " + next.Identity().String() + " from now on")
	return nil
}

// fileName is how the evidence calls a node: by its make too, where that is not the side's.
func (s *side) fileName(n *node) string {
	if n.driver == s.driver {
		return n.name
	}
	return n.name + "." + strings.ReplaceAll(n.driver.Identity().Short(), " ", "-")
}

// makes lists which server plays each node, or nil if all are the side's own.
func (s *side) makes() map[string]string {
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
