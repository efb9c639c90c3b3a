package execute

import (
	"context"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// replace kills a node and starts the side's other server in its place. Each server must be able to read the other's nodes.conf.
func (s *side) replace(ctx context.Context, n *node) error {
	next := s.other(n)
	if next == n.driver && s.referenceKind != refkind.OtherBuild { // two builds must keep the same files
		return n.live.Restart(ctx)
	}
	if err := n.live.Kill(); err != nil {
		return err
	}
	conf, err := n.live.ReadFile("nodes.conf")
	if err != nil {
		return fmt.Errorf("read nodes.conf: %w", err)
	}
	if err := s.retire(n); err != nil {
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
		fault := n.broken("%s does not start from the nodes.conf that %s wrote: %v\n%s", next.Identity().Short(),
			n.driver.Identity().Short(), err, conf)
		fault.Timing = mayBeLate(err)
		return fault
	}
	s.install(n, live, next)
	return nil
}

// other returns the driver of the side's other server: the one that the node is not running now.
func (s *side) other(n *node) oracle.Driver {
	if n.driver == s.driver {
		return s.oracle
	}
	return s.driver
}

// retire stops a server that was killed, and keeps its log.
func (s *side) retire(n *node) error {
	s.retired[s.fileName(n)] += n.live.Log()
	n.down = true
	_, err := s.stop(n)
	return err
}

func (s *side) install(n *node, live oracle.Node, d oracle.Driver) {
	n.live, n.driver = live, d
	live.AllowExit(s.traits.MayExit[n.name])
	s.trace.note("node " + n.name + " is " + d.Identity().String() + " from now on")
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
