package execute

import (
	"context"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

func (c *call) fullSnapshot(ctx context.Context) (Output, error) {
	s, id := c.side, c.side.driver.Identity()
	side := state.Side{
		Fold: s.names.Fold, Real: s.isReal, Several: len(s.order) > 1, Polled: s.traits.PollsKeys, Restarted: s.traits.Restarts,
		ShardsBug: s.referenceKind == refkind.OtherBuild || mayHaveShardsBug(id), Unsampled: int(slot.Of([]byte(client.CheckKey))),
	}
	var fault error
	failed := func(name string, err error) {
		n := s.nodes[name]
		n.checker.Close()
		if fault == nil {
			fault = n.explain(ctx, nil)
		}
		s.trace.note("snapshot of node " + name + ": " + err.Error())
	}
	for _, name := range s.running() {
		if n := s.nodes[name]; n.reachable() {
			if conn, err := n.checkConn(ctx); err != nil {
				failed(name, err)
			} else {
				side.Nodes = append(side.Nodes, state.Node{Name: name, Conn: conn, Origin: n.origin, NodesConf: s.nodesConf(n)})
			}
		}
	}
	lines := side.Read(func(n state.Node, err error) { failed(n.Name, err) })
	if side.Several {
		return Output{Kind: mask.ClusterSnapshot, Lines: lines}, fault
	}
	return Output{Kind: mask.NodeSnapshot, Lines: lines}, fault
}

// mayHaveShardsBug reports whether a server is not known to be free of the bug [bugs.ShardsWithoutShardIDs]. A fork of Redis may have that bug
// without being in the table of known bugs.
func mayHaveShardsBug(id oracle.Identity) bool {
	return !feature.IsBundled(id) && !bugs.Named(bugs.ShardsWithoutShardIDs).FixedIn(id)
}

// nodesConf returns a function that reads a node's nodes.conf, or nil if the file cannot be compared. With several real nodes it cannot, because
// their timers, and not the case, decide when the file is saved.
func (s *side) nodesConf(n *node) func() ([]byte, error) {
	if len(s.order) > 1 || s.server.Lacks.Has(feature.NodesConf) {
		return nil
	}
	return func() ([]byte, error) { return n.live.ReadFile("nodes.conf") }
}

// isReal reports whether an id belongs, or has belonged, to a real node of the side, as opposed to a puppet.
func (s *side) isReal(id string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(s.names.Fold(id), "$"), ".")
	return s.nodes[name] != nil
}

// pongs reports whether an id belongs to a puppet that answers PINGs by itself (auto=pong).
func (s *side) pongs(id string) bool {
	for _, p := range s.puppets {
		if p.ID().String() == id && p.Template().AutoPong {
			return true
		}
	}
	return false
}
